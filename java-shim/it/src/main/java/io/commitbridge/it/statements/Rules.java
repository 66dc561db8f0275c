package io.commitbridge.it.statements;

import io.commitbridge.it.statements.Scenario.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Judges the states of one scenario. The right results are those of stock Spark without faults. */
final class Rules {
  enum Rule {
    /** A query returns the old rows, the new rows or an error. */
    QUERY,
    /** The same rule, broken by a table without rows. That excuses no wrong rows. */
    QUERY_WITHOUT_ROWS,
    /** After a success, the table has the rows and the definition of that statement. */
    SUCCESS,
    /** After two, the table is as if they had run in either order. */
    TWO_SUCCESSES,
    /** No file is deleted that stock keeps. */
    FILES,
    /** The rerun ends with the new rows. */
    RERUN,
    /** So does the rerun on a table that is gone. Its faults excuse none on a table that stays. */
    RERUN_AFTER_ERROR
  }

  private final Scenario scenario;
  private final String old;
  private final String once;
  private final String twice;
  private final Set<String> keptFiles;
  /** For each rival, the table after it alone, after it and the statement, and the reverse. */
  private final List<List<String>> withRival = new ArrayList<>();
  private final Set<String> keptBesideRivals;

  Rules(Sessions stock, Scenario scenario) {
    this.scenario = scenario;
    Table table = stock.prepare(scenario.before);
    old = stock.read(table);
    once = after(stock, scenario.statement, table);
    if (once.equals(old) || once.equals(Table.ERROR)) {
      throw new IllegalStateException("In stock Spark, the statement ends with " + once);
    }
    keptFiles = table.oldFilesLeft();
    keptBesideRivals = new HashSet<>(keptFiles);
    twice = after(stock, scenario.statement, table);
    for (Statement rival : scenario.rivals) {
      Table one = stock.prepare(scenario.before);
      Table other = stock.prepare(scenario.before);
      after(stock, scenario.statement, other);
      withRival.add(Arrays.asList(after(stock, rival, one), after(stock, scenario.statement, one),
          after(stock, rival, other)));
      keptBesideRivals.retainAll(one.oldFilesLeft());
      keptBesideRivals.retainAll(other.oldFilesLeft());
    }
  }

  private static String after(Sessions sessions, Statement statement, Table table) {
    sessions.second.succeeds(statement, table);
    return sessions.read(table);
  }

  /** Judges the table after the statement alone, and runs that again unless it has succeeded. */
  Map<Rule, String> judge(Sessions sessions, Table table, boolean hasSucceeded) {
    Map<Rule, String> broken = new EnumMap<>(Rule.class);
    String found = sessions.read(table);
    require(broken, found.endsWith("[]") ? Rule.QUERY_WITHOUT_ROWS : Rule.QUERY, found,
        old, once, Table.ERROR);
    requireFiles(broken, table, keptFiles);
    if (hasSucceeded) {
      require(broken, Rule.SUCCESS, found, once);
    } else {
      require(broken, rerunOn(found), after(sessions, scenario.statement, table),
          found.equals(once) ? twice : once);
    }
    return broken;
  }

  /** Judges the table after the statement and one of its rivals have ended. */
  Map<Rule, String> judge(
      Sessions sessions, Table table, int rival, boolean hasSucceeded, boolean rivalHasSucceeded) {
    if (!rivalHasSucceeded) {
      return judge(sessions, table, hasSucceeded);
    }
    Map<Rule, String> broken = new EnumMap<>(Rule.class);
    String alone = withRival.get(rival).get(0);
    String rivalFirst = withRival.get(rival).get(1);
    String rivalLast = withRival.get(rival).get(2);
    String found = sessions.read(table);
    requireFiles(broken, table, keptBesideRivals);
    if (hasSucceeded) {
      require(broken, Rule.TWO_SUCCESSES, found, rivalFirst, rivalLast);
    } else {
      require(broken, Rule.SUCCESS, found, alone, rivalLast);
      require(broken, rerunOn(found), after(sessions, scenario.statement, table), rivalFirst);
    }
    return broken;
  }

  private static Rule rerunOn(String found) {
    return found.equals(Table.ERROR) ? Rule.RERUN_AFTER_ERROR : Rule.RERUN;
  }

  private static void require(Map<Rule, String> broken, Rule rule, String found, String... right) {
    if (!Arrays.asList(right).contains(found)) {
      broken.put(rule, found);
    }
  }

  private static void requireFiles(Map<Rule, String> broken, Table table, Set<String> kept) {
    Set<String> lost = new HashSet<>(kept);
    lost.removeAll(table.oldFilesLeft());
    if (!lost.isEmpty()) {
      broken.put(Rule.FILES, "the loss of " + lost);
    }
  }
}
