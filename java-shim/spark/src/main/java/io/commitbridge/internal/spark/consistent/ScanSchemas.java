package io.commitbridge.internal.spark.consistent;

import io.commitbridge.internal.spark.internals.ByName;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.internals.Plans;
import io.commitbridge.internal.spark.internals.SparkField;
import io.commitbridge.internal.spark.internals.SparkMethod;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.hadoop.fs.FileStatus;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.expressions.Cast;
import org.apache.spark.sql.catalyst.util.CaseInsensitiveMap$;
import org.apache.spark.sql.execution.datasources.FileIndex;
import org.apache.spark.sql.execution.datasources.HadoopFsRelation;
import org.apache.spark.sql.execution.datasources.LogicalRelation;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.NumericType;
import org.apache.spark.sql.types.StringType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import scala.Option;

/**
 * Keeps a consistent read from applying a schema to files that it does not describe. Stock Spark
 * fails if a file that it has listed is gone, but a consistent read continues with the new files.
 */
final class ScanSchemas {
  private ScanSchemas() {}

  /** Fails if some of Spark's files were replaced, and the scan's schema no longer fits. */
  static void check(LogicalRelation scan, FileIndex ofSpark, FileIndex committed)
      throws IOException {
    HadoopFsRelation relation = Plans.fileSource(scan);
    boolean isTable = scan.catalogTable().isDefined();
    Set<String> described = files(ofSpark).keySet();
    if (described.isEmpty() || !isTable && hasGivenSchema(ofSpark)) {
      return;
    }
    Map<String, FileStatus> files = files(committed);
    if (files.isEmpty() || files.keySet().containsAll(described)) {
      return;
    }
    if (isTable) {
      checkDefinition(relation, scan.catalogTable().get());
      return;
    }
    // A format may take the schema from one file, so that must be a new one.
    Set<String> names = new HashSet<>(files.keySet());
    // If none is new, Spark may have taken it from a file of an unfinished job.
    boolean isSubset = described.containsAll(names);
    if (!isSubset) {
      files.keySet().removeAll(described);
    }
    Map<FileIndex, Set<String>> checked = SessionReads.of(relation).checkedSchemas;
    files.keySet().removeAll(checked.getOrDefault(ofSpark, Collections.emptySet()));
    if (!files.isEmpty()) {
      StructType now = infer(relation, new ArrayList<>(files.values()));
      requireFit(relation, relation.dataSchema(), now, isSubset);
      checked.put(ofSpark, names);
    }
  }

  private static boolean hasGivenSchema(FileIndex index) {
    Object schema = SparkField.GIVEN_SCHEMA.read(index);
    return ((Option<?>) schema).isDefined();
  }

  private static Map<String, FileStatus> files(FileIndex index) {
    return SparkMethod.ALL_FILES.<FileStatus>list(index).stream().filter(file -> file.getLen() > 0)
        .collect(Collectors.toMap(
            file -> file.getPath() + " " + file.getLen(), file -> file, (first, same) -> first));
  }

  private static StructType infer(HadoopFsRelation relation, List<FileStatus> files) {
    // With this option, the inference would read the whole directory too.
    Object options = ByName.without(CaseInsensitiveMap$.MODULE$.apply(relation.options()), "path");
    Option<?> schema = (Option<?>) SparkMethod.INFER_SCHEMA.call(
        relation.fileFormat(), relation.sparkSession(), options, ByName.seq(files));
    return schema.isEmpty() ? new StructType() : (StructType) schema.get();
  }

  private static void checkDefinition(HadoopFsRelation relation, CatalogTable old)
      throws IOException {
    CatalogTable now = Catalogs.table(relation.sparkSession(), old.identifier());
    if (!old.provider().equals(now.provider()) || !old.bucketSpec().equals(now.bucketSpec())
        || !old.storage().properties().equals(now.storage().properties())) {
      throw changed(relation, "another format, other options or other buckets");
    }
    requireFit(relation, old.dataSchema(), now.dataSchema(), false);
  }

  /**
   * Added columns do no harm, because the scan does not read them.
   *
   * @param isSubset whether files were only left out, which may have had further columns
   */
  private static void requireFit(HadoopFsRelation relation, StructType old, StructType now,
      boolean isSubset) throws IOException {
    String format = relation.fileFormat().getClass().getSimpleName();
    boolean isJson = format.equals("JsonFileFormat");
    // Other formats, such as CSV, may find a column by its position.
    boolean isByName = isJson || format.equals("ParquetFileFormat");
    List<String> names = Arrays.asList(now.fieldNames());
    // JSON omits nulls. A missing field may have been renamed only if another one is new.
    boolean mayOmit =
        (isJson || isByName && isSubset) && Arrays.asList(old.fieldNames()).containsAll(names);
    for (int position = 0; position < old.fields().length; position++) {
      StructField field = old.fields()[position];
      int found = names.indexOf(field.name());
      boolean fits = found < 0 ? mayOmit : (isByName || found == position)
          && canHold(field.dataType(), now.fields()[found].dataType());
      if (!fits) {
        throw changed(relation, "the columns " + columns(now) + " instead of " + columns(old));
      }
    }
  }

  /** Inference gives a narrower type if the new files happen to have only whole numbers. */
  private static boolean canHold(DataType old, DataType now) {
    return old.catalogString().equals(now.catalogString())
        || (old instanceof NumericType || old instanceof StringType) && Cast.canUpCast(now, old);
  }

  private static List<String> columns(StructType schema) {
    return Arrays.stream(schema.fields())
        .map(it -> it.name() + " " + it.dataType().catalogString()).collect(Collectors.toList());
  }

  private static IOException changed(HadoopFsRelation relation, String difference) {
    return new IOException("The files of " + Plans.roots(relation.location()).get(0) + " were"
        + " replaced, and they now have " + difference + ". Create the DataFrame or the view"
        + " again, after REFRESH TABLE if it reads a table. While a commit is unfinished, give the"
        + " read a schema");
  }
}
