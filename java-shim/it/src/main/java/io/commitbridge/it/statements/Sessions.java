package io.commitbridge.it.statements;

import java.util.Map;
import org.apache.spark.sql.SparkSession;

/** The three sessions of a run, which all write with Commitbridge or all with stock Spark. */
final class Sessions implements AutoCloseable {
  private static final String ENDPOINTS = "commitbridge.endpoints";

  /** Runs the statement that gets the faults. */
  final Driver first;
  /** Creates the table, and runs the second statement and the rerun. */
  final Driver second;
  private final Driver judge;
  private final String root;

  private Sessions(SparkSession spark, Map<String, String> conf, String root) {
    this.root = root;
    first = driver(spark, conf);
    second = driver(spark, conf);
    judge = driver(spark, conf);
    // The judge stands for another application, whose reads no writer would know of.
    judge.session.conf().set("commitbridge.spark.stale-read-check", "false");
  }

  static Sessions bridged(SparkSession spark, Map<String, String> conf, String root, String proxy) {
    Sessions sessions = new Sessions(spark, conf, root);
    sessions.first.session.conf().set(ENDPOINTS, proxy);
    return sessions;
  }

  static Sessions stock(SparkSession spark, Map<String, String> conf, String root) {
    Sessions sessions = new Sessions(spark, conf, root);
    for (Driver driver : new Driver[] {sessions.first, sessions.second, sessions.judge}) {
      driver.session.conf().set(ENDPOINTS, "");
      driver.session.conf().set("spark.hadoop." + ENDPOINTS, "");
      driver.session.conf().set("commitbridge.spark.consistent-reads", "false");
      driver.session.conf().set("spark.sql.sources.commitProtocolClass",
          "org.apache.spark.sql.execution.datasources.SQLHadoopMapReduceCommitProtocol");
    }
    for (String key : new String[] {
        "spark.sql.sources.outputCommitterClass", "spark.sql.parquet.output.committer.class"}) {
      sessions.first.session.conf().set(key, WatchedCommitter.class.getName());
    }
    return sessions;
  }

  private static Driver driver(SparkSession spark, Map<String, String> conf) {
    SparkSession session = spark.newSession();
    conf.forEach(session.conf()::set);
    return new Driver(session);
  }

  /** Returns a new table after these statements, which must succeed. */
  Table prepare(Scenario.Statement before) {
    Table table = judge.call(() -> new Table(judge.session, root));
    Throwable error = second.start(before, table).join();
    if (error != null) {
      throw new IllegalStateException("The old table could not be created", error);
    }
    table.markOldFiles();
    return table;
  }

  String read(Table table) {
    return judge.call(table::read);
  }

  String fingerprint(Table table) {
    return judge.call(table::fingerprint);
  }

  @Override
  public void close() {
    first.close();
    second.close();
    judge.close();
  }
}
