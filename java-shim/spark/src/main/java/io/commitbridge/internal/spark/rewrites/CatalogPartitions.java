package io.commitbridge.internal.spark.rewrites;

import io.commitbridge.internal.engine.Place;
import io.commitbridge.internal.spark.history.History;
import io.commitbridge.internal.spark.internals.Catalogs;
import io.commitbridge.internal.spark.scans.PartitionFilter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.CatalogTablePartition;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalog;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalogUtils;
import scala.Option;

/** The partitions that the catalog has now for a table that a scan has read. */
final class CatalogPartitions {
  private final Place root;
  private final String[] columns;
  /** Maps the location of each partition to the directory that spells out its values. */
  private final Map<Place, Place> locations = new HashMap<>();
  private final Set<List<String>> values = new HashSet<>();

  CatalogPartitions(SparkSession session, CatalogTable table) {
    root = Place.of(new Path(table.location()));
    columns = table.partitionSchema().fieldNames();
    ExternalCatalog catalog = Catalogs.external(session);
    // A program may drop the table after it has made a copy, or create it with other columns.
    if (!catalog.tableExists(table.database(), table.identifier().table())) {
      return;
    }
    for (CatalogTablePartition partition : Catalogs.partitions(catalog, table, Option.empty())) {
      if (Arrays.stream(columns).allMatch(column -> partition.spec().contains(column))) {
        Place usual = Place.of(Catalogs.defaultLocation(table, partition));
        locations.put(Place.of(new Path(partition.location())), usual);
        values.add(valuesIn(usual));
      }
    }
  }

  /** Whether the directory is the location of a partition that passes the filter. */
  boolean selects(Place place, PartitionFilter filter) {
    return locations.containsKey(place) && filter.accepts(locations.get(place));
  }

  /**
   * Whether RECOVER PARTITIONS would add the file to the table. A partition that has moved away,
   * or that this application has dropped, is missing on purpose.
   */
  boolean lacksPartitionOf(FileStatus file) {
    Place place = Place.around(file);
    List<String> own = place.isWithin(root) ? valuesIn(place) : null;
    return own != null && !values.contains(own) && !locations.containsKey(place)
        && !History.OF_DRIVER.deletions.hasLeftBehind(file);
  }

  /** Returns null unless the path is in a partition. Hive writes the names in lower case. */
  private List<String> valuesIn(Place place) {
    String[] names = place.below(root).split("/");
    List<String> found = new ArrayList<>();
    for (int i = 0; i < Math.min(names.length, columns.length); i++) {
      String[] parts = names[i].split("=", 2);
      if (parts.length == 2
          && columns[i].equalsIgnoreCase(ExternalCatalogUtils.unescapePathName(parts[0]))) {
        found.add(ExternalCatalogUtils.unescapePathName(parts[1]));
      }
    }
    return found.size() == columns.length ? found : null;
  }
}
