package io.commitbridge.internal.daemon;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Collections.emptyList;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.common.io.ByteStreams;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.proto.v1.AbortJobRequest;
import io.commitbridge.proto.v1.CommitJobHeader;
import io.commitbridge.proto.v1.CommitJobRequest;
import io.commitbridge.proto.v1.JobRef;
import io.commitbridge.proto.v1.TaskAttemptRef;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import org.apache.hadoop.conf.Configuration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The retry cases that all clients share. test/clients/retry/referee.ts explains the dialogue. */
class RetryContractTest {
  @ParameterizedTest
  @ValueSource(strings = {"CommitJob", "CommitJobWithPendingsets", "CommitJobWithReads"})
  void theJarFollowsTheRetryContract(String commitCall) throws Exception {
    Process referee =
        new ProcessBuilder("node", "--import", "tsx", "test/clients/retry/referee.ts", commitCall)
            .directory(new File("../..")).start();
    try (PrintStream replies = new PrintStream(referee.getOutputStream(), true, "UTF-8");
        BufferedReader requests =
            new BufferedReader(new InputStreamReader(referee.getInputStream(), UTF_8))) {
      for (String line = requests.readLine(); line != null; line = requests.readLine()) {
        String[] fields = line.split("\t");
        Clock.current = new FileClock(Paths.get(fields[2]));
        String error = errorOf(fields[0], fields[1]);
        FakeClock.uninstall();
        replies.println(error);
      }
      String complaints = new String(ByteStreams.toByteArray(referee.getErrorStream()), UTF_8);
      assertEquals(0, referee.waitFor(), complaints);
    } finally {
      FakeClock.uninstall();
      referee.destroy();
    }
  }

  private static String errorOf(String call, String endpoints) {
    Configuration conf = new Configuration(false);
    conf.set(ConfKeys.ENDPOINTS, endpoints);
    try {
      DaemonClient client = new DaemonClient(new Settings(conf), Progress.NONE);
      if (call.equals("CommitJob")) {
        client.commitJob(CommitJobRequest.getDefaultInstance(), null);
      } else if (call.startsWith("CommitJobWith")) {
        client.commitJobWithWinners(CommitJobHeader.getDefaultInstance(), emptyList(), null,
            call.endsWith("Reads") ? new NamedReads(emptyList(), false) : null);
      } else if (call.equals("AbortJob")) {
        client.abortJob(AbortJobRequest.getDefaultInstance());
      } else {
        client.setupTask(JobRef.getDefaultInstance(), TaskAttemptRef.getDefaultInstance());
      }
      return "";
    } catch (IOException e) {
      return e.getMessage().replaceAll("\\s", " ");
    }
  }

  /** Other threads keep the real time, because they must not read the file while it is written. */
  private static final class FileClock extends Clock {
    private final Thread testThread = Thread.currentThread();
    private final Path file;

    FileClock(Path file) {
      this.file = file;
    }

    @Override
    long nowMs() {
      return Thread.currentThread() == testThread
          ? Long.parseLong(new String(assertDoesNotThrow(() -> Files.readAllBytes(file)), UTF_8))
          : super.nowMs();
    }

    @Override
    void sleep(long ms) throws InterruptedException {
      if (Thread.currentThread() == testThread) {
        assertDoesNotThrow(() -> Files.write(file, Long.toString(nowMs() + ms).getBytes(UTF_8)));
      } else {
        super.sleep(ms);
      }
    }
  }
}
