package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.testing.OnTable;
import java.io.IOException;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.BeforeEach;

/** A table with one row in each of the partitions 1 and 2. */
abstract class RewriteScene extends OnTable {
  static final StructType SCHEMA = StructType.fromDDL(COLUMNS);

  @BeforeEach
  void fill() throws IOException {
    put("p=1/a.csv", 1);
    put("p=2/a.csv", 2);
  }

  /** Reads the table, and passes its rows on in one of several ways. */
  Dataset<Row> through(String way, Dataset<Row> rows) {
    return switch (way) {
      case "scan" -> rows;
      case "cache" -> {
        rows.cache().count();
        yield rows;
      }
      case "checkpoint" -> rows.localCheckpoint();
      case "files" -> {
        rows.write().mode("overwrite").json(path + "-copy");
        yield spark.read().schema(SCHEMA).json(path + "-copy");
      }
      case "rdd" -> spark.createDataFrame(rows.javaRDD().repartition(2), SCHEMA);
      case "rdd and files" -> through("files", through("rdd", rows));
      case "textFile" -> {
        JavaRDD<String> lines =
            JavaSparkContext.fromSparkContext(spark.sparkContext()).textFile(path + "/p=*");
        // An RDD lists its files when it is first used.
        lines.getNumPartitions();
        yield spark.createDataFrame(
            lines.map(id -> RowFactory.create(Long.valueOf(id), 1)), SCHEMA);
      }
      case "driver" -> spark.createDataFrame(rows.collectAsList(), SCHEMA);
      case "globs" -> spark.read().schema(SCHEMA).option("basePath", path)
          .csv(path + "/p=[17]/*.csv", path + "/p=2/*.csv");
      default -> throw new IllegalArgumentException(way);
    };
  }
}
