package io.commitbridge.internal.spark.internals;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.catalyst.catalog.CatalogTable;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalog;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalogUtils;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalogWithListener;
import scala.Function0;

/**
 * Reads and writes the partitions of one table in batches, with Spark's own metastore client.
 * Spark's catalog cannot fetch partitions by name, and it reads the table again for each partition.
 */
public final class Metastore {
  /** The default of Spark's {@code spark.sql.addPartitionInBatch.size}. */
  private static final int BATCH_SIZE = 100;
  private static final String HIVE = "org.apache.hadoop.hive.ql.metadata.Hive";
  private static final String API = "org.apache.hadoop.hive.metastore.api.";
  /** Spark loads Hive's client with a separate class loader, so the constructor checks these. */
  private static final String[] CALLS = {
      HIVE + " get() getMSC()",
      "org.apache.hadoop.hive.metastore.IMetaStoreClient getTable(String,String)"
          + " getPartitionsByNames(String,String,List) add_partitions(List,boolean,boolean)"
          + " alter_partitions(String,String,List)",
      API + "Table getSd()",
      API + "Partition new(List,String,String,int,int,StorageDescriptor,Map) getSd() getValues()"
          + " getParameters()",
      API + "StorageDescriptor deepCopy() getLocation() setLocation(String) getInputFormat()"
          + " setInputFormat(String) getOutputFormat() setOutputFormat(String) getSerdeInfo()"
          + " setSerdeInfo(SerDeInfo) getBucketCols() setBucketCols(List) getNumBuckets()"
          + " setNumBuckets(int) getSortCols() setSortCols(List)"};
  /** What Hive copies from the table to a partition when it loads files into that partition. */
  private static final List<String> INHERITED = Arrays.asList(
      "InputFormat", "OutputFormat", "SerdeInfo", "BucketCols", "NumBuckets", "SortCols");
  /** Parameters that describe the old files. As in Hive, sizes are left to the metastore. */
  private static final List<String> OUTDATED =
      Arrays.asList("COLUMN_STATS_ACCURATE", "transient_lastDdlTime");

  private final Object sparkClient;
  private final ClassLoader loader;
  private final String database;
  private final String table;

  public Metastore(ExternalCatalog catalog, CatalogTable table) {
    sparkClient = SparkMethod.HIVE_CLIENT.call(((ExternalCatalogWithListener) catalog).unwrapped());
    loader = sparkClient.getClass().getClassLoader();
    database = table.database();
    this.table = table.identifier().table();
    try {
      for (String entry : CALLS) {
        Linkage.requireMethods(loader, entry);
      }
    } catch (ReflectiveOperationException e) {
      throw new UnknownSparkException(e);
    }
  }

  /** Returns the location of each of the named partitions that exists. */
  public Map<String, Path> locations(Collection<String> names) throws IOException {
    Map<Object, String> namesByValues = new HashMap<>();
    names.forEach(name -> namesByValues.put(values(name), name));
    Map<String, Path> locations = new HashMap<>();
    for (List<String> batch : batches(names)) {
      for (Object partition : fetch(batch)) {
        locations.put(namesByValues.get(ByName.call(partition, "getValues")),
            new Path((String) ByName.call(ByName.call(partition, "getSd"), "getLocation")));
      }
    }
    return locations;
  }

  /** Adds the named partitions, unless a concurrent insert has added them. */
  public void add(Collection<String> names, Function<String, Path> location) throws IOException {
    for (List<String> batch : batches(names)) {
      Object ofTable = tableStorage();
      List<Object> partitions = new ArrayList<>();
      for (String name : batch) {
        Object storage = ByName.call(ofTable, "deepCopy");
        ByName.call(storage, "setLocation", location.apply(name).toString());
        partitions.add(ByName.reflect(() -> ByName.create(loader.loadClass(API + "Partition"),
            values(name), database, table, 0, 0, storage, new HashMap<>())));
      }
      request("add_partitions", partitions, true, false);
    }
  }

  /** Gives the named partitions the table's current format. */
  public void update(Collection<String> names) throws IOException {
    for (List<String> batch : batches(names)) {
      Object ofTable = tableStorage();
      // Read them again, so that what another session changed during the commit is not reverted.
      List<?> partitions = fetch(batch);
      if (partitions.size() < batch.size()) {
        throw new IOException("The insert into " + database + "." + table + " published its files,"
            + " but another session dropped a written partition meanwhile. Check the table");
      }
      for (Object partition : partitions) {
        Object storage = ByName.call(partition, "getSd");
        for (String field : INHERITED) {
          ByName.call(storage, "set" + field, ByName.call(ofTable, "get" + field));
        }
        Map<?, ?> parameters = (Map<?, ?>) ByName.call(partition, "getParameters");
        if (parameters != null) {
          parameters.keySet().removeAll(OUTDATED);
        }
      }
      request("alter_partitions", database, table, partitions);
    }
  }

  /** Returns the values in a partition's name, such as {@code day=1/city=Oslo}. */
  public static List<String> values(String name) {
    return Arrays.stream(name.split("/"))
        .map(part -> ExternalCatalogUtils.unescapePathName(part.substring(part.indexOf('=') + 1)))
        .collect(Collectors.toList());
  }

  private List<?> fetch(List<String> names) {
    return (List<?>) request("getPartitionsByNames", database, table, names);
  }

  private Object tableStorage() {
    return ByName.call(request("getTable", database, table), "getSd");
  }

  /** Spark's {@code withHiveState} locks the shared connection and retries if it breaks. */
  private Object request(String method, Object... args) {
    Function0<Object> call = () -> {
      Object hive = ByName.reflect(() -> ByName.callAs(loader.loadClass(HIVE), null, "get"));
      return ByName.call(ByName.call(hive, "getMSC"), method, args);
    };
    return SparkMethod.WITH_HIVE_STATE.call(sparkClient, call);
  }

  private static List<List<String>> batches(Collection<String> names) {
    List<String> all = new ArrayList<>(names);
    List<List<String>> batches = new ArrayList<>();
    for (int from = 0; from < all.size(); from += BATCH_SIZE) {
      batches.add(new ArrayList<>(all.subList(from, Math.min(all.size(), from + BATCH_SIZE))));
    }
    return batches;
  }
}
