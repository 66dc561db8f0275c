package io.commitbridge.testing;

import io.commitbridge.it.statements.QuickDisk;
import io.commitbridge.it.statements.Table;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hadoop.fs.FileUtil;
import org.apache.spark.sql.SparkSession;

/**
 * One local Spark for all tests of this JVM, with the extension and a real daemon for a temporary
 * directory. The daemon must have been built with {@code npm run build}.
 */
public final class SharedSpark {
  public static final Path REPOSITORY = Path.of("../..").toAbsolutePath().normalize();
  /** The daemon serves this directory. */
  public static final Path ROOT;
  public static final String ROOT_URI;
  private static final SparkSession SPARK;

  static {
    try {
      Path home = Files.createTempDirectory("commitbridge-junit-").toRealPath();
      ROOT = Files.createDirectory(home.resolve("root"));
      ROOT_URI = "file:" + ROOT;
      SPARK = SparkSession.builder().master("local[2]")
          .config("spark.ui.enabled", "false")
          .config("spark.driver.host", "127.0.0.1")
          .config("spark.driver.bindAddress", "127.0.0.1")
          .config("spark.sql.warehouse.dir", ROOT_URI + "/warehouse")
          .config("spark.sql.shuffle.partitions", "2")
          .config("spark.sql.codegen.wholeStage", "false")
          .config("spark.sql.sources.commitProtocolClass",
              "io.commitbridge.spark.BridgeCommitProtocol")
          .config("spark.hadoop.fs.file.impl", QuickDisk.class.getName())
          .config("spark.hadoop.commitbridge.schemes", "file")
          .config("spark.hadoop.commitbridge.endpoints", startDaemon(home))
          .getOrCreate();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private SharedSpark() {}

  /** Returns a new session, and makes it this thread's active one. */
  public static SparkSession session() {
    SparkSession session = SPARK.newSession();
    SparkSession.setActiveSession(session);
    return session;
  }

  /** Returns a new database, whose table {@code t} a session of its own reads. */
  public static Table table() {
    return new Table(SPARK.newSession(), ROOT_URI);
  }

  private static String startDaemon(Path home) throws IOException {
    Path config = Files.writeString(home.resolve("commitbridge.yaml"), "listen: ['127.0.0.1:0']\n"
        + "stores: { disk: { type: file } }\n"
        + "roots: [{ uri: 'file://" + ROOT + "', store: disk }]\n");
    File log = home.resolve("daemon.log").toFile();
    Process daemon = new ProcessBuilder("node", REPOSITORY.resolve("dist/main.js").toString(),
        "serve", "--config", config.toString())
        .redirectErrorStream(true).redirectOutput(log).start();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
      daemon.destroyForcibly().onExit().join();
      FileUtil.fullyDelete(home.toFile());
    }));
    Pattern address = Pattern.compile("127\\.0\\.0\\.1:[1-9]\\d*(?=\\D)");
    while (daemon.isAlive()) {
      Matcher found = address.matcher(Files.readString(log.toPath()));
      if (found.find()) {
        return found.group();
      }
      LockSupport.parkNanos(20_000_000);
    }
    throw new IOException("The daemon did not start. Run npm run build first. It printed:\n"
        + Files.readString(log.toPath()));
  }
}
