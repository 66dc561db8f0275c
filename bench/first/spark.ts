import { bundleJar } from '../../test/support/java/bundle-jar.js';
import { runSpark } from '../../test/support/spark/index.js';
import { rounded } from '../lib/report.js';
import { sampleJob } from '../spark/job.js';
import { bucket, type Job, type Workplace, type Writer } from './job.js';

const files = 2;

/** The only write of a new application. The plugin starts its daemon with the application, outside the write's time. */
export const sparkJob: Job = {
  title: `Spark with the plugin, ${files} files of 1 MiB`,
  least: { files, bytes: files * 2 ** 20 },
  prepare: async (place) => ({
    commitbridge: async (build) =>
      application(place, await build.jar(), {
        'spark.plugins': 'io.commitbridge.spark.BridgePlugin',
        'spark.hadoop.commitbridge.daemon.roots': `s3a://${bucket}/`,
        'spark.hadoop.commitbridge.daemon.executable': await build.main(),
      }),
    others: [{ name: 'default committer', write: application(place, bundleJar, {}) }],
  }),
};

function application({ sink }: Workplace, jar: string, conf: Record<string, string>): Writer['write'] {
  return async (directory) => {
    const started = performance.now();
    const { exitCode, steps, log } = await runSpark({
      steps: [sampleJob(files, 1).stepAt(`s3a://${bucket}/${directory}`)],
      s3: sink.access,
      bundleJar: jar,
      driverOptions: await sink.javaOptions(),
      master: 'local[2]',
      conf,
    });
    if (exitCode !== 0) throw new Error(`The application failed:\n${log}`);
    return {
      seconds: steps[0]?.wall_s ?? NaN,
      process_seconds: rounded((performance.now() - started) / 1_000),
    };
  };
}
