package io.commitbridge.it.formats;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hive.conf.HiveConf;
import org.apache.hadoop.hive.metastore.HiveMetaStoreClient;
import org.apache.hadoop.hive.metastore.api.FieldSchema;
import org.apache.hadoop.hive.metastore.api.Partition;
import org.apache.hadoop.hive.metastore.api.SerDeInfo;
import org.apache.hadoop.hive.metastore.api.StorageDescriptor;
import org.apache.hadoop.hive.metastore.api.Table;
import org.apache.hadoop.io.LongWritable;
import org.apache.hadoop.io.Text;
import org.apache.hive.hcatalog.data.DefaultHCatRecord;
import org.apache.hive.hcatalog.data.HCatRecord;
import org.apache.hive.hcatalog.data.schema.HCatFieldSchema;
import org.apache.hive.hcatalog.data.schema.HCatSchema;
import org.apache.hive.hcatalog.data.schema.HCatSchemaUtils;
import org.apache.hive.hcatalog.mapreduce.HCatOutputFormat;
import org.apache.hive.hcatalog.mapreduce.OutputJobInfo;

/** Jobs that write to Hive text tables through HCatOutputFormat, with an embedded metastore. */
public final class HcatalogTables {
  private static final FieldSchema COLUMN = new FieldSchema("id", "string", "");
  private static final FieldSchema KEY = new FieldSchema("p", "string", "");

  private enum Partitioning { NONE, STATIC, DYNAMIC }

  private final HiveMetaStoreClient metastore;
  private int tables;

  private HcatalogTables() throws Exception {
    System.setProperty("javax.jdo.option.ConnectionURL", "jdbc:derby:memory:hive;create=true");
    System.setProperty("datanucleus.schema.autoCreateAll", "true");
    System.setProperty("hive.metastore.schema.verification", "false");
    System.setProperty("hive.metastore.warehouse.dir", System.getProperty("java.io.tmpdir"));
    metastore = new HiveMetaStoreClient(new HiveConf());
  }

  /** Runs the jobs. See {@link Comparison} for the arguments. */
  public static void main(String[] args) throws Exception {
    Comparison comparison = new Comparison(args);
    HcatalogTables hive = new HcatalogTables();
    comparison.compare("unpartitioned", hive.scenario(Partitioning.NONE, false));
    comparison.compare("static", hive.scenario(Partitioning.STATIC, false));
    // Without a custom location, HCatalog's own rename of dynamic partitions fails on S3A.
    comparison.compare("dynamic", hive.scenario(Partitioning.DYNAMIC, true));
    // HCatalog uses no staging directory for a static partition with a custom location.
    comparison.compare("located", hive.scenario(Partitioning.STATIC, true));
    comparison.fail("failing", hive.scenario(Partitioning.STATIC, true));
    System.exit(0);
  }

  private Comparison.Scenario scenario(Partitioning partitioning, boolean hasCustomLocation) {
    return (job, directory) -> {
      String name = createTable(directory, partitioning, hasCustomLocation);
      Map<String, String> partition = new HashMap<>();
      if (partitioning == Partitioning.STATIC) {
        partition.put("p", "all");
      }
      job.setMapperClass(Writer.class);
      job.setOutputFormatClass(HCatOutputFormat.class);
      OutputJobInfo output = OutputJobInfo.create("default", name, partition);
      if (hasCustomLocation && partitioning == Partitioning.STATIC) {
        output.setLocation(directory + "/custom");
      } else if (hasCustomLocation) {
        job.getConfiguration().set("hcat.dynamic.partitioning.custom.pattern", "custom/${p}");
      }
      HCatOutputFormat.setOutput(job, output);
      List<HCatFieldSchema> fields = new ArrayList<>();
      fields.add(HCatSchemaUtils.getHCatFieldSchema(COLUMN));
      if (partitioning != Partitioning.NONE) {
        fields.add(HCatSchemaUtils.getHCatFieldSchema(KEY));
      }
      HCatOutputFormat.setSchema(job, new HCatSchema(fields));
      job.getConfiguration().setEnum("it.partitioning", partitioning);
      return () -> read(name, job.getConfiguration());
    };
  }

  private String createTable(Path directory, Partitioning partitioning, boolean isExternal)
      throws Exception {
    StorageDescriptor storage = new StorageDescriptor();
    storage.setCols(List.of(COLUMN));
    storage.setLocation(directory.toString());
    storage.setInputFormat("org.apache.hadoop.mapred.TextInputFormat");
    storage.setOutputFormat("org.apache.hadoop.hive.ql.io.HiveIgnoreKeyTextOutputFormat");
    storage.setSerdeInfo(
        new SerDeInfo("text", "org.apache.hadoop.hive.serde2.lazy.LazySimpleSerDe", Map.of()));
    Table table = new Table();
    table.setDbName("default");
    table.setTableName("t" + tables++);
    table.setTableType(isExternal ? "EXTERNAL_TABLE" : "MANAGED_TABLE");
    table.setSd(storage);
    table.setPartitionKeys(partitioning == Partitioning.NONE ? List.of() : List.of(KEY));
    table.setParameters(new HashMap<>(Map.of("EXTERNAL", isExternal ? "TRUE" : "FALSE")));
    metastore.createTable(table);
    return table.getTableName();
  }

  /** Returns each row after its partition, from the locations that the metastore has. */
  private List<String> read(String name, Configuration conf) throws Exception {
    Table table = metastore.getTable("default", name);
    Map<String, String> locations = new HashMap<>();
    if (table.getPartitionKeys().isEmpty()) {
      locations.put("table", table.getSd().getLocation());
    }
    for (Partition partition : metastore.listPartitions("default", name, (short) -1)) {
      locations.put("p=" + partition.getValues().get(0), partition.getSd().getLocation());
    }
    List<String> rows = new ArrayList<>();
    for (Map.Entry<String, String> location : locations.entrySet()) {
      for (Path file : Comparison.visibleFiles(new Path(location.getValue()), conf)) {
        Comparison.lines(file, conf).forEach(line -> rows.add(location.getKey() + " " + line));
      }
    }
    return rows;
  }

  /** Writes each row. Dynamic partitions split the rows into even and odd ones. */
  public static final class Writer extends Comparison.Rows<Object, HCatRecord> {
    @Override
    protected void map(LongWritable offset, Text row, Context context)
        throws IOException, InterruptedException {
      List<Object> values = new ArrayList<>(List.of(row.toString()));
      Partitioning partitioning =
          context.getConfiguration().getEnum("it.partitioning", Partitioning.NONE);
      if (partitioning == Partitioning.STATIC) {
        values.add("all");
      } else if (partitioning == Partitioning.DYNAMIC) {
        values.add(Integer.parseInt(row.toString()) % 2 == 0 ? "even" : "odd");
      }
      context.write(null, new DefaultHCatRecord(values));
    }
  }
}
