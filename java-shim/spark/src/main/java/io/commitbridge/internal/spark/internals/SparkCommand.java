package io.commitbridge.internal.spark.internals;

/** The commands that the jar changes. It knows them by name, because their classes may not load. */
public enum SparkCommand {
  FILE_WRITE(".execution.datasources.InsertIntoHadoopFsRelationCommand"),
  CREATE_TABLE(".execution.datasources.CreateTable"),
  CREATE_AS_SELECT(".execution.command.CreateDataSourceTableAsSelectCommand"),
  SAVE_AS_TABLE(".execution.command.SaveAsV1TableCommand"),
  TRUNCATE(".execution.command.TruncateTableCommand"),
  DROP_PARTITION(".execution.command.AlterTableDropPartitionCommand"),
  WRITE_TO_STREAM(".catalyst.streaming.WriteToStream"),
  HIVE_AS_SELECT(".hive.execution.CreateHiveTableAsSelectCommand"),
  HIVE_INSERT(".hive.execution.InsertIntoHiveTable"),
  HIVE_DIRECTORY(".hive.execution.InsertIntoHiveDirCommand");

  final String className;

  SparkCommand(String declaration) {
    className = Linkage.SQL + declaration;
  }

  public boolean exists() {
    return Linkage.SPARKS_LOADER.getResource(className.replace('.', '/') + ".class") != null;
  }

  /** Whether the root of a plan is this command. The plan may be null. */
  public boolean is(Object plan) {
    return plan != null && plan.getClass().getName().equals(className);
  }
}
