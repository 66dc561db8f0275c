package io.commitbridge.testing;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/** What is logged meanwhile, of the loggers that simplelogger.properties turns on. */
public final class LoggedLines {
  /** Something that may fail. */
  public interface Action {
    void run() throws Exception;
  }

  private LoggedLines() {}

  /** Runs it and returns the lines, each from its level on. */
  public static List<String> of(Action action) throws Exception {
    PrintStream before = System.err;
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    System.setErr(new PrintStream(bytes, true, "UTF-8"));
    try {
      action.run();
    } finally {
      System.setErr(before);
    }
    return Arrays.stream(bytes.toString("UTF-8").split("\n"))
        .filter(line -> line.matches(".*\\b(WARN|INFO)\\b.*"))
        .map(line -> line.replaceFirst("^.*?\\b(WARN|INFO)\\b", "$1")).collect(Collectors.toList());
  }
}
