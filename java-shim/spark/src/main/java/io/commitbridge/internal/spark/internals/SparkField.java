package io.commitbridge.internal.spark.internals;

import java.lang.reflect.Field;

/** The private fields of Spark that the jar uses. {@link Linkage} explains the declarations. */
public enum SparkField {
  CATALOG_CACHE(".execution.datasources.CatalogFileIndex fileStatusCache"),
  EXTERNAL_CATALOG(".catalyst.catalog.SessionCatalog externalCatalog"),
  INDEX_CACHE(".execution.datasources.InMemoryFileIndex fileStatusCache"),
  INDEX_OPTIONS(".execution.datasources.InMemoryFileIndex parameters"),
  CATALOG_PARTITIONS(".execution.datasources.InMemoryFileIndex userSpecifiedPartitionSpec"),
  GIVEN_SCHEMA(".execution.datasources.PartitioningAwareFileIndex userSpecifiedSchema"),
  SELECTED_PARTITIONS(".execution.FileSourceScanExec selectedPartitions"),
  V2_INPUT_PARTITIONS(".execution.datasources.v2.BatchScanExec inputPartitions"),
  SINK_OPTIONS(
      ".execution.streaming.sinks.FileStreamSink|.execution.streaming.FileStreamSink options"),
  PROTOCOL_COMMITTER("org.apache.spark.internal.io.HadoopMapReduceCommitProtocol committer"),
  PROTOCOL_PATH("org.apache.spark.internal.io.HadoopMapReduceCommitProtocol path"),
  MAPRED_CONF("org.apache.spark.internal.io.HadoopMapRedWriteConfigUtil conf"),
  MAPREDUCE_CONF("org.apache.spark.internal.io.HadoopMapReduceWriteConfigUtil conf");

  private final String declaration;

  SparkField(String declaration) {
    this.declaration = declaration;
  }

  public Object read(Object target) {
    return ByName.reflect(() -> find().get(target));
  }

  /** Sets the field of an object that the jar has made, and that no other thread has seen. */
  public void write(Object target, Object value) {
    ByName.reflect(() -> {
      find().set(target, value);
      return null;
    });
  }

  /** Whether this Spark has the field. */
  public boolean exists() {
    try {
      find();
      return true;
    } catch (ReflectiveOperationException e) {
      return false;
    }
  }

  Field find() throws ReflectiveOperationException {
    Field field = Linkage.ownerOf(Linkage.SPARKS_LOADER, declaration)
        .getDeclaredField(declaration.split(" ")[1]);
    field.setAccessible(true);
    return field;
  }
}
