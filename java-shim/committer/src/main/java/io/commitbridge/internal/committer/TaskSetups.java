package io.commitbridge.internal.committer;

import io.commitbridge.internal.daemon.Retry;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.proto.v1.JobRef;
import io.commitbridge.proto.v1.SetupTaskResponse;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * What daemons have just answered to SetupTask in this JVM. The call makes no state for its attempt
 * and answers every attempt of a job alike, so those that begin in quick succession can share one.
 */
public final class TaskSetups {
  /** A daemon that has answered so lately is as likely to be there as one that is asked again. */
  public static final long JUST_ANSWERED_MS = 1_000;

  private static final Map<List<Object>, Answer> ANSWERS = new ConcurrentHashMap<>();

  private TaskSetups() {}

  /** What that user was just told of the job by those daemons, or null. */
  static Answer recent(Settings settings, JobRef job) {
    Answer answer = ANSWERS.get(key(settings, job));
    return answer != null && answer.isRecent() ? answer : null;
  }

  static Answer add(Settings settings, JobRef job, SetupTaskResponse response) {
    ANSWERS.values().removeIf(answer -> !answer.isRecent());
    Answer answer = new Answer(response);
    ANSWERS.put(key(settings, job), answer);
    return answer;
  }

  private static List<Object> key(Settings settings, JobRef job) {
    return Arrays.asList(settings.connectionKey(), job);
  }

  /** One of SetupTask's. */
  public static final class Answer {
    final SetupTaskResponse response;
    private final long givenMs = Retry.nowMs();

    private Answer(SetupTaskResponse response) {
      this.response = response;
    }

    public boolean isRecent() {
      return Retry.nowMs() - givenMs < JUST_ANSWERED_MS;
    }
  }
}
