package io.commitbridge.internal.committer;

/** The {@code commitbridge jobs} commands that messages recommend. */
public final class JobCommands {
  private JobCommands() {}

  /** Returns a sentence, without its full stop, whose command can be pasted into a shell. */
  public static String advice(String action, String token, String destination) {
    return "Run `commitbridge jobs " + action + " " + token + " " + quoted(destination)
        + "` with the daemon's configuration";
  }

  private static String quoted(String word) {
    return word.matches("[\\w./:@%+=-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
