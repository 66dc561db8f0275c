package io.commitbridge.it.statements;

import io.commitbridge.it.statements.Rules.Rule;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

/** The faults that one scenario can meet with one committer, and the runs that inject them. */
final class Exploration {
  /** A call that changes nothing has no failure after its effect. */
  private static final String READS = "(get|list|Get|Check).*|.*Exists";

  enum Kind { FAILED_CALL, STOPPED_DRIVER, SECOND_STATEMENT }

  /** One fault, at the n-th report of {@link Calls}. */
  static final class Fault {
    final Kind kind;
    private final int report;
    private final int rival;
    private final String place;

    Fault(Kind kind, int report, int rival, String place) {
      this.kind = kind;
      this.report = report;
      this.rival = rival;
      this.place = place;
    }

    @Override
    public String toString() {
      return kind + (rival > 0 ? " " + (rival + 1) : "") + " " + place;
    }
  }

  final List<Fault> faults = new ArrayList<>();
  /** The rules that the run without a fault has broken. */
  final Map<Rule, String> withoutFault;
  private final Sessions sessions;
  private final Scenario scenario;
  private final Rules rules;
  /** Many failed calls end in the same state, whose query and rerun need not be repeated. */
  private final Map<String, Map<Rule, String>> judged = new HashMap<>();
  /** A table that the last failed call has left as it was. */
  private Table unchanged;

  /** Runs the statement once to learn its calls. */
  Exploration(Sessions sessions, Scenario scenario, Rules rules) {
    this.sessions = sessions;
    this.scenario = scenario;
    this.rules = rules;
    Table table = sessions.prepare(scenario.before);
    Set<String> states = new HashSet<>();
    AtomicInteger reports = new AtomicInteger();
    AtomicInteger jobCalls = new AtomicInteger();
    boolean hasSucceeded = run(table, (call, isAfter) -> {
      int report = reports.getAndIncrement();
      String place = (isAfter ? "after " : "before ") + call + " (call " + (report / 2 + 1) + ")";
      if (!isAfter || !call.matches(READS)) {
        faults.add(new Fault(Kind.FAILED_CALL, report, 0, place));
      }
      // The job's own state counts too. A stop in a known state would repeat that state's run.
      jobCalls.addAndGet(isAfter && call.matches("(Setup|Commit|CheckCommit).*") ? 1 : 0);
      if (states.add(jobCalls + sessions.fingerprint(table))) {
        faults.add(new Fault(Kind.STOPPED_DRIVER, report, 0, place));
      }
      for (int rival = 0; !isAfter && rival < scenario.rivals.size(); rival++) {
        faults.add(new Fault(Kind.SECOND_STATEMENT, report, rival, place));
      }
    });
    withoutFault = rules.judge(sessions, table, true);
    if (!hasSucceeded) {
      withoutFault.put(Rule.SUCCESS, "a failed statement");
    }
  }

  /** Returns the rules that the fault breaks, each with what the judge has found. */
  Map<Rule, String> inject(Fault fault) {
    Table table = unchanged != null ? unchanged : sessions.prepare(scenario.before);
    unchanged = null;
    switch (fault.kind) {
      case FAILED_CALL:
        return fail(fault, table);
      case STOPPED_DRIVER:
        return stop(fault, table);
      default:
        AtomicBoolean rivalHasSucceeded = new AtomicBoolean();
        boolean hasSucceeded = runWith(fault, table, () -> rivalHasSucceeded.set(
            sessions.second.succeeds(scenario.rivals.get(fault.rival), table)));
        return rules.judge(sessions, table, fault.rival, hasSucceeded, rivalHasSucceeded.get());
    }
  }

  private Map<Rule, String> fail(Fault fault, Table table) {
    String before = sessions.fingerprint(table);
    boolean hasSucceeded = runWith(fault, table, Exploration::failCall);
    String after = sessions.fingerprint(table);
    if (judged.containsKey(hasSucceeded + after) && after.equals(before)) {
      unchanged = table;
    }
    return judged.computeIfAbsent(
        hasSucceeded + after, state -> rules.judge(sessions, table, hasSucceeded));
  }

  /** The driver is held for the query and the rerun, so it cleans up nothing before them. */
  private Map<Rule, String> stop(Fault fault, Table table) {
    AtomicReference<Map<Rule, String>> broken = new AtomicReference<>();
    runWith(fault, table, () -> {
      broken.set(rules.judge(sessions, table, false));
      failCall();
    });
    return broken.get();
  }

  private static void failCall() {
    throw new IllegalStateException("failed by the proof");
  }

  private boolean runWith(Fault fault, Table table, Runnable action) {
    AtomicInteger reports = new AtomicInteger();
    boolean hasSucceeded = run(table, (call, isAfter) -> {
      if (reports.getAndIncrement() == fault.report) {
        action.run();
      }
    });
    if (reports.get() <= fault.report) {
      throw new IllegalStateException("The statement made fewer calls, and missed " + fault);
    }
    return hasSucceeded;
  }

  private boolean run(Table table, Calls.Listener listener) {
    Calls.listen(listener);
    try {
      return sessions.first.succeeds(scenario.statement, table);
    } finally {
      Calls.listen(null);
    }
  }
}
