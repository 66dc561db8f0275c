package io.commitbridge.it.statements;

import io.commitbridge.it.statements.Exploration.Fault;
import io.commitbridge.it.statements.Rules.Rule;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import org.apache.spark.sql.SparkSession;

/**
 * Runs a statement with a fault at each of its calls, and has another session judge each state.
 * See docs/internals/proof.md#statements-that-change-a-catalog.
 */
public final class StatementProof implements AutoCloseable {
  /** What the faults of one scenario have led to. */
  public static final class Report {
    public int states;
    public final List<String> violations = new ArrayList<>();
    /** The states that break a rule which stock Spark breaks with the same kind of fault. */
    public final List<String> excused = new ArrayList<>();
  }

  private final WatchedDaemon daemon;
  private final Sessions bridged;
  private final Sessions stock;

  /**
   * @param conf the settings of every session
   * @param root the URI of a directory on a disk that the daemon serves
   * @param proxyScript the path of call-proxy.mjs
   */
  public StatementProof(SparkSession spark, Map<String, String> conf, String root,
      String proxyScript) throws IOException, ReflectiveOperationException {
    WatchedCatalog.install(spark);
    daemon = new WatchedDaemon(
        proxyScript, spark.sparkContext().hadoopConfiguration().get("commitbridge.endpoints"));
    bridged = Sessions.bridged(spark, conf, root, daemon.endpoint);
    stock = Sessions.stock(spark, conf, root);
  }

  /** @param isSampled takes the number of a fault. Every stop is tried, as there are few. */
  public Report prove(Scenario scenario, IntPredicate isSampled) {
    Rules rules = new Rules(stock, scenario);
    Exploration ours = new Exploration(bridged, scenario, rules);
    StockFaults theirs = new StockFaults(scenario, rules);
    Report report = new Report();
    ours.withoutFault.forEach(
        (rule, found) -> report.violations.add(rule + " without a fault: " + found));
    for (int i = 0; i < ours.faults.size(); i++) {
      Fault fault = ours.faults.get(i);
      if (fault.kind == Exploration.Kind.STOPPED_DRIVER || isSampled.test(i)) {
        report.states++;
        ours.inject(fault).forEach((rule, found) -> {
          Fault inStock = theirs.thatBreaks(rule, fault.kind);
          (inStock == null ? report.violations : report.excused).add(rule + " with " + fault + ": "
              + found + (inStock == null ? "" : "; in stock with " + inStock));
        });
      }
    }
    return report;
  }

  /** Explores stock Spark only as far as a broken rule needs an excuse. */
  private final class StockFaults {
    private final Scenario scenario;
    private final Rules rules;
    private final Map<Fault, Map<Rule, String>> tried = new HashMap<>();
    private Exploration exploration;

    StockFaults(Scenario scenario, Rules rules) {
      this.scenario = scenario;
      this.rules = rules;
    }

    Fault thatBreaks(Rule rule, Exploration.Kind kind) {
      exploration = exploration != null ? exploration : new Exploration(stock, scenario, rules);
      return exploration.faults.stream().filter(fault -> fault.kind == kind
          && tried.computeIfAbsent(fault, exploration::inject).containsKey(rule))
          .findFirst().orElse(null);
    }
  }

  /**
   * Starts the statement and its first rival at once, and counts how the rounds end.
   *
   * @return the number of rounds by their successes and their table, such as "2 successes, right"
   */
  public Map<String, Integer> race(Scenario scenario, boolean isStock, int rounds) {
    Sessions sessions = isStock ? stock : bridged;
    List<String> right = new ArrayList<>();
    for (Scenario.Statement each : Arrays.asList(scenario.statement, scenario.rivals.get(0))) {
      Table table = stock.prepare(scenario.before);
      stock.second.succeeds(each, table);
      right.add(stock.read(table));
    }
    Map<String, Integer> counts = new TreeMap<>();
    for (int round = 0; round < rounds; round++) {
      Table table = sessions.prepare(scenario.before);
      CompletableFuture<Throwable> first = sessions.first.start(scenario.statement, table);
      boolean[] succeeded = {false, sessions.second.succeeds(scenario.rivals.get(0), table)};
      succeeded[0] = first.join() == null;
      String found = sessions.read(table);
      int successes = (succeeded[0] ? 1 : 0) + (succeeded[1] ? 1 : 0);
      boolean isRight = right.contains(found) ? successes == 0 || succeeded[right.indexOf(found)]
          : successes == 0 && found.equals(Table.ERROR);
      boolean hasNoRows = found.endsWith("[]") || found.equals(Table.ERROR);
      String end = isRight ? "right" : hasNoRows ? "no rows" : "wrong";
      counts.merge(successes + " successes, " + end, 1, Integer::sum);
    }
    return counts;
  }

  @Override
  public void close() throws IOException {
    bridged.close();
    stock.close();
    daemon.close();
  }
}
