import { installVenv } from '../../../support/servers/index.js';

/** Installs dbt with its adapter for Spark, and returns its Python. PySpark comes from the test's Spark home. */
export function installDbt(): Promise<string> {
  return installVenv('dbt', 'test/e2e/spark-matrix/dbt/requirements.txt', 'dbt');
}
