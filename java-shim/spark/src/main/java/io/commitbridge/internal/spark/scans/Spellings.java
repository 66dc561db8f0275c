package io.commitbridge.internal.spark.scans;

import io.commitbridge.internal.engine.Place;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalogUtils;
import org.apache.spark.sql.catalyst.expressions.Cast;
import org.apache.spark.sql.catalyst.expressions.Literal;
import org.apache.spark.sql.catalyst.util.DateTimeUtils;
import org.apache.spark.sql.execution.datasources.PartitioningUtils;
import org.apache.spark.sql.internal.SQLConf;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import scala.Option;

/** Spark reads {@code month=01} as a number, and writes that number to {@code month=1}. */
public final class Spellings {
  private final Map<String, DataType> types = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);

  private Spellings(StructType columns) {
    for (StructField column : columns.fields()) {
      types.put(column.name(), column.dataType());
    }
  }

  /** Maps each directory of a scan that Spark would spell differently to Spark's spelling. */
  public static Map<Place, Place> of(ScanSource source, Set<Place> directories) {
    Spellings spellings = new Spellings(source.index.isPresent()
        ? source.index.get().partitionSchema() : source.table.get().partitionSchema());
    Map<Place, Place> others = new HashMap<>();
    directories.forEach(directory -> others.put(directory, spellings.of(directory)));
    others.entrySet().removeIf(entry -> entry.getKey().equals(entry.getValue()));
    return others;
  }

  private Place of(Place directory) {
    Place parent = directory.parent();
    String[] parts = parent == null ? new String[0] : directory.below(parent).split("=", 2);
    if (parts.length < 2) {
      return directory;
    }
    String column = ExternalCatalogUtils.unescapePathName(parts[0]);
    // A scan of one partition's directory lacks the column, which the program then adds itself.
    DataType type = types.getOrDefault(
        column, parts[1].matches("\\d+") ? DataTypes.LongType : DataTypes.StringType);
    try {
      return of(parent).child(of(column, type, parts[1]));
    } catch (Exception e) {
      // The value does not fit the type, so the directory has a custom name.
      return directory;
    }
  }

  /** Returns the name that Spark gives to a partition. It throws if the value does not fit. */
  public static String of(String column, DataType type, String escapedValue) {
    String zone = SQLConf.get().sessionLocalTimeZone();
    Object value = PartitioningUtils.castPartValueToDesiredType(
        type, escapedValue, DateTimeUtils.getZoneId(zone));
    Object text =
        new Cast(new Literal(value, type), DataTypes.StringType, Option.apply(zone)).eval(null);
    if (text == null && !escapedValue.equals(ExternalCatalogUtils.DEFAULT_PARTITION_NAME())) {
      throw new IllegalArgumentException(escapedValue + " is no value of the type " + type);
    }
    return ExternalCatalogUtils.getPartitionPathString(column, text == null ? "" : text.toString());
  }
}
