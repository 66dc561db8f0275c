package io.commitbridge.internal.spark.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.commitbridge.BridgeOutputCommitter;
import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.daemon.DaemonClient;
import io.commitbridge.internal.daemon.Progress;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.proto.v1.AbortJobRequest;
import io.commitbridge.proto.v1.CommitJobRequest;
import io.commitbridge.proto.v1.JobRef;
import io.commitbridge.proto.v1.ReadAge;
import io.commitbridge.proto.v1.SetupJobRequest;
import io.grpc.Status;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class IdempotencyKeyTest extends ProtocolFixture {
  @BeforeEach
  void setKey() {
    conf.set(ConfKeys.JOB_IDEMPOTENCY_KEY, "orders/1");
  }

  @Test
  void keyIsSent() {
    setUpJob();
    SetupJobRequest request = daemon.only(SetupJobRequest.class);
    assertEquals("orders/1", request.getOptions().getIdempotencyKey());
  }

  @Test
  void repeatedJobNeverCommitsAndSucceedsEvenIfItsAbortFails() {
    daemon.isAlreadyCommitted = true;
    daemon.failNext("AbortJob", Status.Code.PERMISSION_DENIED, "STORE_ACCESS_DENIED", 0);
    setUpJob().commitJob(job(), messages());
    daemon.only(AbortJobRequest.class);
    assertEquals(Collections.emptyList(), daemon.calls(CommitJobRequest.class));
  }

  @Test
  void committerClassesRefuseTheKey() {
    Exception error = assertThrows(CommitbridgeException.class,
        () -> new BridgeOutputCommitter(DESTINATION, job()).setupJob(job()));
    assertTrue(error.getMessage().contains(ConfKeys.JOB_IDEMPOTENCY_KEY), error.getMessage());
  }

  @Test
  void retriedCommitSendsGreaterReadAge() throws Exception {
    daemon.failNext("CommitJob", Status.Code.UNAVAILABLE, "STORE_UNAVAILABLE", 20);
    AtomicLong age = new AtomicLong();
    new DaemonClient(new Settings(conf), Progress.NONE).commitJob(
        CommitJobRequest.newBuilder().setJob(JobRef.newBuilder().addTokens("a")).build(),
        () -> ReadAge.newBuilder().setMillis(age.incrementAndGet()).build());
    List<CommitJobRequest> tries = daemon.calls(CommitJobRequest.class);
    assertTrue(tries.get(1).getReadAge().getMillis() > tries.get(0).getReadAge().getMillis());
  }
}
