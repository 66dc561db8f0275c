package io.commitbridge.internal.upload;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.proto.v1.SignedPart;
import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.SocketException;
import org.apache.hadoop.conf.Configuration;
import org.junit.jupiter.api.Test;

/**
 * Races between a PUT and a thread that disconnects it. With a real connection they last for
 * nanoseconds, so these tests use one that fails as the JDK's does in the thread that loses.
 */
class PartPutStopTest {
  private final Settings settings = new Settings(new Configuration(false));
  private final PartPut put = new PartPut(settings, (part, proxy) -> new LosingConnection());
  private Step whileConnecting;
  private int disconnects;

  @Test
  void stopReturnsAlthoughTheSenderDisconnectsFirst() {
    whileConnecting = () -> {
      put.stop();
      assertEquals(1, disconnects);
      throw new SocketException("Socket closed");
    };
    requireStopped();
    assertEquals(2, disconnects, "stop returned, and the sender disconnected too");
  }

  @Test
  void senderReportsTheStopIfItsConnectionVanishes() {
    whileConnecting = () -> {
      put.stop();
      throw new NullPointerException("this.http is null");
    };
    requireStopped();
  }

  @Test
  void failedPutIsRetriedAlthoughTheWatchdogDisconnectsFirst() throws IOException {
    whileConnecting = () -> {
      throw new SocketException("Socket closed");
    };
    assertTrue(send().mayRepeat());
  }

  @Test
  void errorWithoutStopIsNotHidden() {
    whileConnecting = () -> {
      throw new IllegalStateException("a bug");
    };
    assertThrows(IllegalStateException.class, this::send);
  }

  private void requireStopped() {
    CommitbridgeException e = assertThrows(CommitbridgeException.class, this::send);
    assertEquals(PartPut.stopped().getMessage(), e.getMessage());
  }

  private PartPut.Answer send() throws IOException {
    PartBuffer empty = new PartBuffer(new BufferSpace(settings));
    return put.send(SignedPart.getDefaultInstance(), empty, 0, null);
  }

  private interface Step {
    OutputStream run() throws IOException;
  }

  private final class LosingConnection extends HttpURLConnection {
    LosingConnection() {
      super(null);
    }

    @Override
    public OutputStream getOutputStream() throws IOException {
      return whileConnecting.run();
    }

    @Override
    public void disconnect() {
      disconnects++;
      throw new NullPointerException("this.http is null");
    }

    @Override
    public void connect() {
      connected = true;
    }

    @Override
    public boolean usingProxy() {
      return false;
    }
  }
}
