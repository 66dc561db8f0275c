package io.commitbridge.it.statements;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Runs test/support/daemon/call-proxy.mjs, and reports the calls through it to {@link Calls}. */
public final class WatchedDaemon implements AutoCloseable {
  /** The other calls only read, and timers or caches decide when they are sent. */
  private static final String WATCHED =
      "GetServerInfo|SetupJob|CommitTask|CheckCommit|CommitJob.*|AbortJob|RepairDestination";

  public final String endpoint;
  private final Process proxy;
  private final ExecutorService threads = Executors.newCachedThreadPool();

  public WatchedDaemon(String script, String daemon) throws IOException {
    proxy = new ProcessBuilder("node", script, daemon)
        .redirectError(ProcessBuilder.Redirect.INHERIT).start();
    BufferedReader questions =
        new BufferedReader(new InputStreamReader(proxy.getInputStream(), StandardCharsets.UTF_8));
    PrintStream answers = new PrintStream(proxy.getOutputStream(), true, "UTF-8");
    endpoint = "127.0.0.1:" + Integer.parseInt(questions.readLine());
    threads.execute(() -> questions.lines().map(line -> line.split(" ")).forEach(
        words -> threads.execute(() -> answers.println(words[0] + " " + answer(words)))));
  }

  private static String answer(String[] words) {
    try {
      if (words[2].matches(WATCHED)) {
        Calls.report(words[2], words[1].equals("after"));
      }
      return "pass";
    } catch (RuntimeException e) {
      return "fail";
    }
  }

  @Override
  public void close() throws IOException {
    proxy.getOutputStream().close();
    threads.shutdown();
  }
}
