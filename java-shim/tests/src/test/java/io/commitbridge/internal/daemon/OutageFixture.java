package io.commitbridge.internal.daemon;

import io.commitbridge.internal.settings.Settings;
import io.commitbridge.testing.Await;
import io.commitbridge.testing.Fixture;
import io.grpc.ConnectivityState;

/** For tests in which a daemon returns while a call retries on a {@link FakeClock}. */
abstract class OutageFixture extends Fixture {
  /** gRPC reconnects in real time. Without this wait, the call could use up its retries first. */
  void restartAndAwaitConnection() throws Exception {
    daemon.restart();
    try (Channels.Lease lease = Channels.lease(new Settings(conf))) {
      Await.until(() -> lease.channels().channel(0).getState(true) == ConnectivityState.READY);
    }
  }
}
