package io.commitbridge.internal.rules;

import io.commitbridge.internal.engine.Destination;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.PathFilter;
import org.apache.hadoop.mapred.FileInputFormat;
import org.apache.hadoop.mapred.JobConf;
import org.apache.spark.sql.catalyst.util.CaseInsensitiveMap$;
import org.apache.spark.sql.execution.datasources.CatalogFileIndex;
import org.apache.spark.sql.execution.datasources.FileIndex;
import org.apache.spark.sql.execution.datasources.FileStatusCache;
import org.apache.spark.sql.execution.datasources.HadoopFsRelation;
import org.apache.spark.sql.execution.datasources.InMemoryFileIndex;
import org.apache.spark.sql.execution.datasources.LogicalRelation;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import scala.Option;

/** A scan of a file source, whose index {@link ConsistentReads} builds again. */
@CallsByName({
    ".execution.datasources.CatalogFileIndex filterPartitions(Seq)",
    ".execution.datasources.FileIndex rootPaths()",
    ".execution.datasources.InMemoryFileIndex"
        + " new(SparkSession,Seq,Map,Option,FileStatusCache,Option)",
    ".execution.datasources.LogicalRelation copy(BaseRelation)"})
final class FileScan {
  /** Indexes with equal roots are equal. Without a new option, Spark would keep the old scan. */
  private static final String LISTING_OPTION = "commitbridge.internal.listing";
  private static final String HIDDEN_NAMES = "^[._]";

  private final LogicalRelation node;
  private final HadoopFsRelation relation;
  private final Configuration conf;
  private final UncoveredScans uncovered;
  private final FileIndex index;
  private final List<Path> directories;

  FileScan(LogicalRelation node, Configuration conf, UncoveredScans uncovered)
      throws ReflectiveOperationException {
    this.node = node;
    this.conf = conf;
    this.uncovered = uncovered;
    relation = (HadoopFsRelation) node.relation();
    FileIndex location = relation.location();
    index = location.getClass() != CatalogFileIndex.class ? location : (FileIndex)
        ByName.call(location, "filterPartitions", ByName.seq(Collections.emptyList()));
    directories = findDirectories(ByName.list(ByName.call(index, "rootPaths")));
  }

  /** Returns the roots of the scan that the daemon should list. */
  List<Path> directories() {
    return directories;
  }

  private List<Path> findDirectories(List<Path> roots) {
    List<Path> found = new ArrayList<>();
    String obstacle = obstacle();
    if (obstacle != null) {
      // The roots of a stream are the files of one batch.
      roots.replaceAll(root -> node.isStreaming() && !root.isRoot() ? root.getParent() : root);
      uncovered.warn(roots, obstacle);
      return found;
    }
    List<Path> parentsOfFiles = new ArrayList<>();
    for (Path root : roots) {
      if (((InMemoryFileIndex) index).leafFiles().contains(root)) {
        parentsOfFiles.add(root.getParent());
      } else if (Destination.isBridged(root, conf)) {
        found.add(root);
      }
    }
    // Spark sets this option on the scans with which it infers the schema of CSV or JSON files.
    if (option("__globPaths__", "").isEmpty()) {
      uncovered.warn(parentsOfFiles, "it names files. Read their directory instead");
    }
    if (node.catalogTable().isEmpty()
        && (roots.size() > 1 || option("path", "").matches(".*[*?\\[{].*"))) {
      uncovered.warn(found, "a glob or a list of directories leaves out the directories that a"
          + " job adds. Read the table's directory with a filter instead");
    }
    return found;
  }

  private String obstacle() {
    if (node.isStreaming()) {
      return "a streaming source lists its own files";
    }
    if (index.getClass() != InMemoryFileIndex.class) {
      return "its files come from " + index.getClass().getName() + " and not from the daemon";
    }
    return setting("ignoredPathSegmentRegex", HIDDEN_NAMES).equals(HIDDEN_NAMES) ? null
        : "ignoredPathSegmentRegex is set, and the daemon lists no hidden files";
  }

  /** Returns the scan with the daemon's files. Spark lists the roots that the listing lacks. */
  LogicalRelation withFiles(Map<Path, List<FileStatus>> listing, String listingId)
      throws ReflectiveOperationException, IOException {
    List<Path> unserved = new ArrayList<>(directories);
    unserved.removeIf(listing::containsKey);
    uncovered.warn(unserved, "it is outside the daemon's roots");
    if (unserved.size() == directories.size()) {
      return node;
    }
    for (String name : Arrays.asList("ignoreMissingFiles", "ignoreCorruptFiles")) {
      if (Boolean.parseBoolean(setting(name, "false").trim())) {
        throw new IOException("With " + name + ", the scan of " + directories.get(0) + " would skip"
            + " the files that a concurrent overwrite deletes. Set that option and"
            + " spark.sql.files." + name + " to false");
      }
    }
    @SuppressWarnings("unchecked")
    scala.collection.immutable.Map<String, String> options =
        (scala.collection.immutable.Map<String, String>)
            ByName.with(relation.options(), Collections.singletonMap(LISTING_OPTION, listingId));
    HadoopFsRelation listed = relation.copy(committedIndex(listing), relation.partitionSchema(),
        relation.dataSchema(), relation.bucketSpec(), relation.fileFormat(), options,
        relation.sparkSession());
    return ByName.copyAt(node, 0, listed);
  }

  private FileIndex committedIndex(Map<Path, List<FileStatus>> listing)
      throws ReflectiveOperationException, IOException {
    InMemoryFileIndex old = (InMemoryFileIndex) index;
    FileStatusCache files =
        new ListedFiles(listing, FileInputFormat.getInputPathFilter(new JobConf(old.hadoopConf())));
    // Partitions from the catalog are kept. Other partitions are inferred from the new files.
    InMemoryFileIndex built = newIndex(files, ByName.field(old, "userSpecifiedPartitionSpec"));
    if (built.leafFiles().isEmpty()) {
      return newIndex(files, Option.apply(old.partitionSpec()));
    }
    String columns = built.partitionSchema().catalogString();
    if (!columns.equals(relation.partitionSchema().catalogString())
        && !columns.equals(old.partitionSchema().catalogString())) {
      throw new IOException("The partition columns of " + directories.get(0) + " have changed to "
          + columns + ". Create the DataFrame again, or run REFRESH TABLE");
    }
    return built;
  }

  private InMemoryFileIndex newIndex(FileStatusCache files, Object partitions)
      throws ReflectiveOperationException {
    // The query relies on these types. A column that had only nulls would turn new values to null.
    StructType types = new StructType(Arrays.stream(relation.partitionSchema().fields())
        .filter(it -> !it.dataType().equals(DataTypes.NullType)).toArray(StructField[]::new));
    return (InMemoryFileIndex) ByName.create(InMemoryFileIndex.class, relation.sparkSession(),
        ByName.call(index, "rootPaths"), ByName.field(index, "parameters"), Option.apply(types),
        files, partitions);
  }

  private String setting(String name, String defaultValue) {
    return option(name, conf.get("spark.sql.files." + name, defaultValue));
  }

  private String option(String name, String defaultValue) {
    Option<String> value = CaseInsensitiveMap$.MODULE$.apply(relation.options()).get(name);
    return value.isEmpty() ? defaultValue : value.get();
  }

  /** Answers an index from the daemon's listing, without the files that Spark's own would skip. */
  private static final class ListedFiles extends FileStatusCache {
    private final Map<Path, List<FileStatus>> listing;
    private final PathFilter filter;

    ListedFiles(Map<Path, List<FileStatus>> listing, PathFilter filter) {
      this.listing = listing;
      this.filter = filter;
    }

    @Override
    public Option<FileStatus[]> getLeafFiles(Path root) {
      return Option.apply(listing.get(root)).map(
          files -> files.stream().filter(it -> isRead(it.getPath())).toArray(FileStatus[]::new));
    }

    private boolean isRead(Path file) {
      return !file.getName().endsWith("._COPYING_") && !file.getName().endsWith("_$folder$")
          && (filter == null || filter.accept(file));
    }

    @Override
    public void putLeafFiles(Path root, FileStatus[] files) {}

    @Override
    public void invalidateAll() {}
  }
}
