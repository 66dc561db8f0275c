package io.commitbridge.internal.spark.backfills;

import io.commitbridge.CommitbridgeException;
import io.commitbridge.internal.engine.Destination;
import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.settings.KeepNewFiles;
import io.commitbridge.internal.settings.ReplacePartitions;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.SparkMethod;
import io.commitbridge.internal.spark.scans.Spellings;
import io.commitbridge.internal.spark.statement.HiveInsert;
import io.commitbridge.internal.spark.statement.RunningStatement;
import io.commitbridge.internal.spark.statement.RunningWrite;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.CatalogTablePartition;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalogUtils;
import org.apache.spark.sql.catalyst.expressions.Attribute;
import org.apache.spark.sql.execution.datasources.InsertIntoHadoopFsRelationCommand;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructField;
import scala.Option;

/** Checks the names of one write against its statement, its columns and its table's partitions. */
public final class NamedPartitions {
  private static final String NEEDS_DYNAMIC = "it is not a dynamic overwrite of a partitioned"
      + " table. Use the mode overwrite, partition columns, and partitionOverwriteMode=dynamic";
  private static final String HAS_CLAUSE = "its PARTITION clause has values. Select those columns"
      + " in the query instead";

  private final SparkSession session = Catalogs.activeSession();
  private final Configuration conf;
  private final Path destination;
  /** The partition columns, as the write spells them in the names of directories. */
  private final List<String> columns = new ArrayList<>();
  private final List<DataType> types = new ArrayList<>();

  /** Takes the destination that Spark has given to the commit protocol. */
  public NamedPartitions(String path, Configuration conf) {
    this.conf = conf;
    HiveInsert hive = new HiveInsert(conf);
    destination = hive.isBridged() ? hive.directory() : Destination.qualify(new Path(path), conf);
  }

  /**
   * Gives the names to a write that is not set up yet, or refuses it.
   *
   * @param isCommitted whether the daemon publishes the files in their final directories
   * @param isDynamic what Spark has told the commit protocol. It is false for each Hive insert.
   */
  public void giveTo(RunningWrite write, List<String> names, boolean isCommitted, boolean isDynamic)
      throws CommitbridgeException {
    require(!ReplacePartitions.of(Catalogs.configuration(session)).isPresent(), "that key is set"
        + " for the session, where it would apply to every write. Unset it, and use a write's"
        + " option or the hint " + ReplacePartitions.HINT);
    require(isCommitted, KeepNewFiles.NEEDS_PROTOCOL);
    HiveInsert hive = new HiveInsert(conf);
    Option<CatalogTable> table = hive.isBridged() ? describe(hive) : describeFileWrite(isDynamic);
    require(!names.isEmpty(), "the list is empty. Name at least one partition");
    Place root = Place.of(destination);
    Set<Place> directories = names.stream().map(root::child).collect(Collectors.toSet());
    for (String name : names) {
      String usual = spell(name);
      require(usual != null, "'" + name + "' is no partition of the write. Give the first columns"
          + " of " + String.join("=VALUE/", columns) + "=VALUE, with values of their types, and"
          + " separate the names with commas");
      require(root.child(usual).nearestIn(directories) != null, "'" + name + "' is another"
          + " spelling of '" + usual + "', which Spark writes. Name that one, or both");
    }
    if (table.isDefined()) {
      write.namedInCatalog = partitionsIn(table.get(), directories);
    }
    write.namedPartitions = names;
  }

  private Option<CatalogTable> describe(HiveInsert insert) throws CommitbridgeException {
    require(insert.staticPartition().isEmpty(), HAS_CLAUSE);
    require(insert.isOverwrite() && insert.kind() == HiveInsert.Kind.DYNAMIC, NEEDS_DYNAMIC);
    CatalogTable table = Catalogs.external(session).getTable(insert.database(), insert.table());
    for (StructField column : table.partitionSchema().fields()) {
      columns.add(column.name().toLowerCase(Locale.ROOT));
      // Only the external catalog has this type. Spark's plans have strings in its place.
      boolean isVarchar = column.dataType().typeName().startsWith("varchar");
      types.add(isVarchar ? DataTypes.StringType : column.dataType());
    }
    return Option.apply(table);
  }

  private Option<CatalogTable> describeFileWrite(boolean isDynamic) throws CommitbridgeException {
    List<InsertIntoHadoopFsRelationCommand> writes =
        new RunningStatement(session).writesTo(destination, conf);
    require(writes.size() == 1, "it is not its statement's only insert into that table. Give it a"
        + " statement of its own");
    InsertIntoHadoopFsRelationCommand write = writes.get(0);
    require(write.staticPartitions().isEmpty(), HAS_CLAUSE);
    require(isDynamic, NEEDS_DYNAMIC);
    for (Attribute column : SparkMethod.PARTITION_COLUMNS.<Attribute>list(write)) {
      columns.add(column.name());
      types.add(column.dataType());
    }
    return write.catalogTable().filter(CatalogTable::tracksPartitionsInCatalog);
  }

  /** Returns Spark's spelling, or null unless the name has the first columns and their types. */
  private String spell(String name) {
    List<String> segments = new ArrayList<>();
    for (String segment : name.split("/", -1)) {
      String[] parts = segment.split("=", -1);
      int level = segments.size();
      if (parts.length != 2 || parts[1].isEmpty() || level == columns.size()
          || !ExternalCatalogUtils.unescapePathName(parts[0]).equals(columns.get(level))) {
        return null;
      }
      try {
        segments.add(Spellings.of(columns.get(level), types.get(level), parts[1]));
      } catch (Exception e) {
        // Scala declares no exceptions, and each type has its own.
        return null;
      }
    }
    return String.join("/", segments);
  }

  /**
   * Returns the catalog's partitions that the names select. A named partition that lies elsewhere
   * would keep its rows, and any other one that lies in a named directory would lose them.
   */
  private List<String> partitionsIn(CatalogTable table, Set<Place> directories)
      throws CommitbridgeException {
    Place root = Place.of(destination);
    String[] keys = table.partitionSchema().fieldNames();
    List<String> found = new ArrayList<>();
    for (CatalogTablePartition partition
        : Catalogs.partitions(Catalogs.external(session), table, Option.empty())) {
      String name = IntStream.range(0, keys.length).mapToObj(i -> ExternalCatalogUtils
          .getPartitionPathString(columns.get(i), partition.spec().apply(keys[i])))
          .collect(Collectors.joining("/"));
      Place location = Place.of(Destination.qualify(new Path(partition.location()), conf));
      String usual = spell(name);
      boolean isNamed = root.child(name).nearestIn(directories) != null;
      require(isNamed || usual == null || root.child(usual).nearestIn(directories) == null,
          "the catalog has '" + name + "', another spelling of '" + usual + "'. Name both");
      if (isNamed || location.nearestIn(directories) != null) {
        require(location.equals(root.child(name)), "the partition " + name + " has the custom"
            + " location " + partition.location() + ". Overwrite that partition with a PARTITION"
            + " clause, or move it to its default location");
        found.add(name);
      }
    }
    return found;
  }

  private void require(boolean condition, String causeAndFix) throws CommitbridgeException {
    if (!condition) {
      throw ReplacePartitions.refusal(destination, causeAndFix);
    }
  }
}
