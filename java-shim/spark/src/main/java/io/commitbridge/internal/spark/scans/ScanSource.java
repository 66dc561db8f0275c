package io.commitbridge.internal.spark.scans;

import io.commitbridge.internal.engine.Undeclared;
import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.spark.internals.SparkField;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.mapred.FileInputFormat;
import org.apache.hadoop.mapred.JobConf;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.HiveTableRelation;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.util.CaseInsensitiveMap$;
import org.apache.spark.sql.execution.datasources.CatalogFileIndex;
import org.apache.spark.sql.execution.datasources.FileIndex;
import org.apache.spark.sql.execution.datasources.HadoopFsRelation;
import org.apache.spark.sql.execution.datasources.InMemoryFileIndex;
import org.apache.spark.sql.execution.datasources.LogicalRelation;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2Relation;
import org.apache.spark.sql.execution.datasources.v2.DataSourceV2ScanRelation;
import org.apache.spark.sql.execution.datasources.v2.FileTable;
import scala.Option;
import scala.collection.immutable.Map;

/** Where one scan takes its files from. */
public final class ScanSource {
  private static final Pattern GLOB = Pattern.compile("[*?\\[{]");
  private static final String HIDDEN_NAMES = "^[._]";
  private static final String PATH_FILTER = "mapreduce.input.pathFilter.class";

  /** Who finds the files. */
  public enum Kind {
    /** Spark has listed the roots, which are paths or the selected partitions of a table. */
    LISTED,
    /** Spark has yet to select the table's partitions in the catalog. */
    CATALOG,
    /** A Hive SerDe lists while the query runs. */
    HIVE,
    /** An index that the jar does not know, such as the log of a stream or of a table format. */
    OTHER
  }

  public final Kind kind;
  /** The directories and files at which the listing starts. */
  public final List<Path> roots;
  /** Empty for a Hive SerDe. */
  public final Optional<FileIndex> index;
  public final Optional<CatalogTable> table;
  private final Map<String, String> options;

  private ScanSource(Kind kind, List<Path> roots, Optional<FileIndex> index,
      Optional<CatalogTable> table, Object options) {
    this.kind = kind;
    this.roots = Collections.unmodifiableList(roots);
    this.index = index;
    this.table = table;
    @SuppressWarnings("unchecked")
    Map<String, String> typed = (Map<String, String>) options;
    this.options = CaseInsensitiveMap$.MODULE$.apply(typed);
  }

  /** Describes a node of a logical plan, if it scans files. */
  public static Optional<ScanSource> of(LogicalPlan node) {
    if (node instanceof HiveTableRelation) {
      CatalogTable table = ((HiveTableRelation) node).tableMeta();
      List<Path> roots = new ArrayList<>();
      table.storage().locationUri().foreach(uri -> roots.add(new Path(uri)));
      return Optional.of(new ScanSource(
          Kind.HIVE, roots, Optional.empty(), Optional.of(table), ByName.emptyMap()));
    }
    if (node instanceof DataSourceV2ScanRelation) {
      return of(((DataSourceV2ScanRelation) node).relation());
    }
    Object v2 = node instanceof DataSourceV2Relation ? ((DataSourceV2Relation) node).table() : null;
    if (v2 instanceof FileTable) {
      return Optional.of(of(((FileTable) v2).fileIndex(), ByName.emptyMap(), Optional.empty()));
    }
    return Optional.ofNullable(Plans.fileSource(node)).map(it -> of(it.location(), it.options(),
        Optional.ofNullable(((LogicalRelation) node).catalogTable().getOrElse(() -> null))));
  }

  public static ScanSource of(HadoopFsRelation relation) {
    return of(relation.location(), relation.options(), Optional.empty());
  }

  /** Describes a scan of DataSource V2, which keeps its options only in its index. */
  public static ScanSource of(FileIndex index) {
    return of(index, index.getClass() == InMemoryFileIndex.class
        ? SparkField.INDEX_OPTIONS.read(index) : ByName.emptyMap(), Optional.empty());
  }

  private static ScanSource of(FileIndex index, Object options, Optional<CatalogTable> table) {
    Kind kind = index.getClass() == InMemoryFileIndex.class ? Kind.LISTED
        : index.getClass() == CatalogFileIndex.class ? Kind.CATALOG : Kind.OTHER;
    return new ScanSource(kind, Plans.roots(index), Optional.of(index),
        kind == Kind.CATALOG ? Optional.of(((CatalogFileIndex) index).table()) : table, options);
  }

  /** Returns the index of a scan of the kind {@link Kind#LISTED}. */
  public InMemoryFileIndex listed() {
    return (InMemoryFileIndex) index.get();
  }

  /** Whether the roots are partitions that Spark has selected in the catalog. */
  public boolean isPruned() {
    return kind == Kind.LISTED && partitionSpec().isDefined();
  }

  /** Returns the partitions of a pruned scan, in Spark's own form. */
  public Option<?> partitionSpec() {
    return (Option<?>) SparkField.CATALOG_PARTITIONS.read(listed());
  }

  public boolean isFile(Path root) {
    return kind == Kind.LISTED && listed().leafFiles().contains(root);
  }

  /** Whether a root is a file that no known glob has matched. */
  public boolean namesFiles() {
    return roots.stream().anyMatch(this::isFile) && !glob().isPresent();
  }

  /** Spark keeps the pattern only if the read has a single path, which is not in SQL text. */
  public Optional<Glob> glob() {
    if (kind != Kind.LISTED || !GLOB.matcher(option("path", "")).find()) {
      return Optional.empty();
    }
    Path path = new Path(option("path", ""));
    Path pattern = Undeclared.call(() -> path.getFileSystem(listingConf()).makeQualified(path));
    return roots.contains(pattern) ? Optional.empty() : Optional.of(new Glob(pattern));
  }

  /** Whether an option may select another store than the session's. */
  public boolean hasConnectorOption() {
    return options.keysIterator().exists(name -> name.startsWith("fs."));
  }

  public boolean hasPathFilter(Configuration conf) {
    return !option(PATH_FILTER, conf.get(PATH_FILTER, "")).isEmpty();
  }

  public boolean hasOtherHiddenNames(Configuration conf) {
    return !hiddenNames(conf).equals(HIDDEN_NAMES);
  }

  /** Returns the filters that have kept files out of the index, if there are any. */
  public Optional<Predicate<Path>> pathFilter() {
    Configuration conf = listingConf();
    Optional<Predicate<Path>> custom = conf.get(PATH_FILTER, "").isEmpty() ? Optional.empty()
        : Optional.of(FileInputFormat.getInputPathFilter(new JobConf(conf))::accept);
    if (!hasOtherHiddenNames(conf)) {
      return custom;
    }
    // An empty pattern hides nothing.
    Pattern ignored = Pattern.compile(hiddenNames(conf).isEmpty() ? "(?!)" : hiddenNames(conf));
    int depth = roots.stream().mapToInt(Path::depth).min().orElse(0);
    return Optional.of(custom.orElse(file -> true).and(file -> Arrays
        .stream(file.toUri().getPath().split("/")).skip(depth + 1L)
        .noneMatch(ignored.asPredicate())));
  }

  /** Whether a flag of Spark's file sources is true, as an option or in the session. */
  public boolean isSet(String flag, Configuration conf) {
    return Boolean.parseBoolean(option(flag, conf.get("spark.sql.files." + flag, "")).trim());
  }

  public String option(String name, String defaultValue) {
    Option<String> value = options.get(name);
    return value.isEmpty() || value.get() == null ? defaultValue : value.get();
  }

  private String hiddenNames(Configuration conf) {
    String name = "ignoredPathSegmentRegex";
    return option(name, conf.get("spark.sql.files." + name, HIDDEN_NAMES));
  }

  private Configuration listingConf() {
    return kind == Kind.CATALOG ? ((CatalogFileIndex) index.get()).hadoopConf()
        : listed().hadoopConf();
  }
}
