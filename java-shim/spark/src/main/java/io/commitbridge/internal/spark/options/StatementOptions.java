package io.commitbridge.internal.spark.options;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.ConfKeys;
import io.commitbridge.internal.engine.Undeclared;
import io.commitbridge.internal.settings.ReplacePartitions;
import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.statement.RunningStatement;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.analysis.UnresolvedRelation;
import org.apache.spark.sql.catalyst.catalog.HiveTableRelation;
import org.apache.spark.sql.catalyst.expressions.Literal;
import org.apache.spark.sql.catalyst.parser.ParseException;
import org.apache.spark.sql.catalyst.plans.logical.HintInfo;
import org.apache.spark.sql.catalyst.plans.logical.InsertIntoStatement;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.ResolvedHint;
import org.apache.spark.sql.catalyst.plans.logical.UnresolvedHint;
import org.apache.spark.sql.catalyst.trees.Origin;
import org.apache.spark.sql.catalyst.trees.TreeNodeTag;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import scala.Function2;
import scala.Option;

/**
 * Carries the options of one SQL statement to its write. They come from {@code INSERT … WITH (…)}
 * or from one of two hints, and travel as a hint in the query.
 * See docs/design/spark.md#the-options-of-a-statement.
 */
public final class StatementOptions {
  static final String HINT = "COMMITBRIDGE_KEY";
  /** Holds an insert's options until its query is resolved. Spark resolves no DEFAULT in a hint. */
  private static final TreeNodeTag<Options> PENDING = new TreeNodeTag<>("commitbridge-options");

  private static final Pattern WITH_OPTION =
      Pattern.compile("(?is)\\bwith\\b.*commitbridge\\.");

  private StatementOptions() {}

  /** Spark keeps a resolved hint through views and nested commands, and then discards it. */
  private static final class Options extends HintInfo {
    private static final long serialVersionUID = 1L;

    private final Map<String, String> values;

    Options(Map<String, String> values) {
      super(Option.empty());
      this.values = new TreeMap<>(values);
    }

    @Override
    public String toString() {
      return values.toString();
    }
  }

  /** Turns the options in a plan that is being analyzed into hints. It can be repeated. */
  public static LogicalPlan resolve(LogicalPlan plan) {
    if (plan.analyzed()) {
      return plan;
    }
    try {
      LogicalPlan node = plan.mapChildren(StatementOptions::resolve);
      if (node instanceof InsertIntoStatement) {
        return resolveInsert((InsertIntoStatement) node);
      }
      if (node instanceof UnresolvedHint) {
        return resolveHint((UnresolvedHint) node);
      }
      if (node instanceof UnresolvedRelation && !optionsOf(node).isEmpty()) {
        // Spark passes the target of INSERT INTO IDENTIFIER(…) here alone, after its statement.
        if (!((UnresolvedRelation) node).options().containsKey("__required_write_privileges__")) {
          IgnoredOptions.warn(optionsOf(node), IgnoredOptions.READS);
        }
        return withoutOptions(node);
      }
      return node;
    } catch (CommitbridgeException e) {
      throw Undeclared.raise(e);
    }
  }

  /**
   * With Hive support, Spark 4.2 runs no hint rule of an extension, and has discarded the
   * options of a Hive table before any other rule. So the start of the insert is parsed again.
   */
  public static LogicalPlan recoverDiscarded(SparkSession session, LogicalPlan plan) {
    if (!(plan instanceof InsertIntoStatement)) {
      return plan.analyzed() ? plan : plan.mapChildren(child -> recoverDiscarded(session, child));
    }
    if (((InsertIntoStatement) plan).table() instanceof HiveTableRelation
        && plan.getTagValue(PENDING).isEmpty()) {
      try {
        Map<String, String> options = optionsInText(session, plan.origin());
        if (!options.isEmpty() && !in(plan).entrySet().containsAll(options.entrySet())) {
          plan.setTagValue(PENDING, new Options(options));
        }
      } catch (CommitbridgeException | ParseException e) {
        throw Undeclared.raise(e);
      }
    }
    return plan;
  }

  /** The origin of an insert covers its text up to the query. */
  private static Map<String, String> optionsInText(SparkSession session, Origin origin)
      throws ParseException {
    String text = origin.sqlText().isEmpty() || origin.stopIndex().isEmpty() ? ""
        : origin.sqlText().get().codePoints().limit((Integer) origin.stopIndex().get() + 1)
            .skip((Integer) origin.startIndex().get())
            .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
            .toString();
    if (!WITH_OPTION.matcher(text).find()) {
      return Collections.emptyMap();
    }
    LogicalPlan insert = Catalogs.state(session).sqlParser().parsePlan(text + " SELECT 1");
    LogicalPlan table = ((InsertIntoStatement) insert).table();
    table = table instanceof UnresolvedRelation ? table : relationOf(table);
    return table instanceof UnresolvedRelation ? optionsOf(table) : Collections.emptyMap();
  }

  private static LogicalPlan resolveInsert(InsertIntoStatement insert) {
    InsertIntoStatement result = insert;
    LogicalPlan table = insert.table();
    if (table.nodeName().equals("PlanWithUnresolvedIdentifier")) {
      table = relationOf(table);
    }
    if (table instanceof UnresolvedRelation && !optionsOf(table).isEmpty()) {
      // Spark 4.0 would cache the relation with these options, and apply them to later inserts.
      if (table == insert.table()) {
        result = SparkMethod.COPY_WITH_TABLE.copy(insert, withoutOptions(table));
        result.copyTagsFrom(insert);
      }
      result.setTagValue(PENDING, new Options(optionsOf(table)));
      return result;
    }
    Option<Options> pending = insert.getTagValue(PENDING);
    if (pending.isDefined() && insert.query().resolved()) {
      insert.unsetTagValue(PENDING);
      result = SparkMethod.COPY_WITH_QUERY.copy(
          insert, new ResolvedHint(insert.query(), pending.get()));
      result.copyTagsFrom(insert);
    }
    return result;
  }

  /** The target IDENTIFIER(…) has its options in the function that later builds its relation. */
  @SuppressWarnings("unchecked")
  private static LogicalPlan relationOf(LogicalPlan identifier) {
    Object builder = identifier.productElement(identifier.productArity() - 1);
    return builder instanceof Function2 ? ((Function2<Object, Object, LogicalPlan>) builder).apply(
        ByName.seq(Collections.singletonList("table")), ByName.seq(Collections.emptyList()))
        : identifier;
  }

  private static LogicalPlan resolveHint(UnresolvedHint hint) throws CommitbridgeException {
    boolean isKey = hint.name().equalsIgnoreCase(HINT);
    if (!isKey && !hint.name().equalsIgnoreCase(ReplacePartitions.HINT)) {
      return hint;
    }
    List<String> strings = SparkMethod.HINT_PARAMETERS.list(hint).stream()
        .map(StatementOptions::stringOf).collect(Collectors.toList());
    if (strings.contains(null) || isKey && strings.size() != 1) {
      throw new CommitbridgeException(CommitbridgeException.CONFIGURATION, "The statement did not"
          + " start, because its hint " + (isKey
              ? HINT + " needs exactly one string. Write it as /*+ " + HINT
                  + "('orders/2026-03-01')"
              : ReplacePartitions.HINT + " takes only strings. Write it as /*+ "
                  + ReplacePartitions.HINT + "('day=1', 'day=2')") + " */");
    }
    return new ResolvedHint(hint.child(), new Options(Collections.singletonMap(
        isKey ? ConfKeys.JOB_IDEMPOTENCY_KEY : ConfKeys.REPLACE_PARTITIONS,
        String.join(",", strings))));
  }

  /** Without quotes, Spark would read 2026-03-01 as a subtraction and 007 as the number 7. */
  private static String stringOf(Object parameter) {
    if (parameter instanceof Literal
        && ((Literal) parameter).dataType().typeName().startsWith("string")) {
      return String.valueOf(((Literal) parameter).value());
    }
    return parameter instanceof String ? (String) parameter : null;
  }

  private static Map<String, String> optionsOf(LogicalPlan relation) {
    return IgnoredOptions.ours(((UnresolvedRelation) relation).options());
  }

  private static LogicalPlan withoutOptions(LogicalPlan relation) {
    Map<String, String> others =
        new HashMap<>(((UnresolvedRelation) relation).options().asCaseSensitiveMap());
    others.keySet().removeIf(IgnoredOptions::isOurs);
    LogicalPlan copy =
        SparkMethod.COPY_WITH_OPTIONS.copy(relation, new CaseInsensitiveStringMap(others));
    copy.copyTagsFrom(relation);
    return copy;
  }

  /** Returns the options of all hints in a plan. */
  public static Map<String, String> in(LogicalPlan plan) throws CommitbridgeException {
    Map<String, String> all = new TreeMap<>();
    for (LogicalPlan node : Plans.nodes(plan)) {
      for (Map.Entry<String, String> option : valuesOf(node).entrySet()) {
        String other = all.put(option.getKey(), option.getValue());
        if (other != null && !other.equals(option.getValue())) {
          throw new CommitbridgeException(CommitbridgeException.CONFIGURATION, "The write did not"
              + " start, because it has two values of " + option.getKey() + ": '" + other
              + "' and '" + option.getValue() + "'. Remove one, which may be in a view");
        }
      }
    }
    return all;
  }

  /** Refuses partitions that a view, a subquery or a joined input has named for another table. */
  public static void requireOwnPartitions(LogicalPlan write) throws CommitbridgeException {
    Set<LogicalPlan> own = Collections.newSetFromMap(new IdentityHashMap<>());
    for (LogicalPlan node = write; !node.nodeName().equals("View") && own.add(node); ) {
      List<LogicalPlan> children = SparkMethod.CHILDREN.list(node);
      children.removeIf(child -> child.nodeName().equals("CTERelationDef"));
      node = children.size() == 1 ? children.get(0) : node;
    }
    if (Plans.nodes(write).stream().filter(node -> !own.contains(node))
        .anyMatch(node -> valuesOf(node).containsKey(ConfKeys.REPLACE_PARTITIONS))) {
      throw ReplacePartitions.refusal("this table", "the hint " + ReplacePartitions.HINT + " is in"
          + " a view, a subquery, a join or a union, and may be meant for another table. Give it"
          + " only to the outermost query");
    }
  }

  private static Map<String, String> valuesOf(LogicalPlan node) {
    HintInfo hint = node instanceof ResolvedHint ? ((ResolvedHint) node).hints() : null;
    return hint instanceof Options ? ((Options) hint).values : Collections.emptyMap();
  }

  /** Removes the hints from a write, because Spark would warn about a join hint without a join. */
  public static LogicalPlan withoutHints(LogicalPlan write) {
    Map<LogicalPlan, LogicalPlan> hints = new IdentityHashMap<>();
    for (LogicalPlan node : Plans.nodes(write)) {
      if (!valuesOf(node).isEmpty()) {
        hints.put(node, ((ResolvedHint) node).child());
      }
    }
    return Plans.replace(write, hints);
  }

  /** Adds a statement's options to its file source write. */
  public static LogicalPlan addTo(LogicalPlan write, Map<String, String> options) {
    Map<String, String> added = new HashMap<>(options);
    added.put(RunningStatement.OWN_OPTIONS, String.join(",", options.keySet()));
    return Plans.withOptions(write, added);
  }
}
