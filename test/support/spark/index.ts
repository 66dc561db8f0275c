export { archiveSparkClasses } from './spark-classes.js';
export {
  buildSparkJobs,
  defaultSpark,
  installAzureConnector,
  installGcsConnector,
  installHadoopCloudJar,
  installOssJars,
  installParquetAvroJars,
  installSparkJars,
  installTableFormatJars,
  tableFormatSpark,
  type SparkVersion,
} from './spark-jars.js';
export { installPipSpark, PipSpark, type PipSparkVersion } from './pip-spark.js';
export { runSpark, s3aConf, SparkRun, type SparkOptions, type SparkResult } from './run-spark.js';
export { StandaloneCluster, type StandaloneOptions } from './standalone-cluster.js';
export type {
  OutputsStep,
  ProgramStep,
  RddStep,
  ReadStep,
  RowFault,
  SaveStep,
  SparkFormat,
  SparkStep,
  StatementResult,
  StepConf,
  StepResult,
  StreamStep,
  WriteStep,
} from './spark-job.js';
