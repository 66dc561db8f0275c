import { it } from 'vitest';
import { formats, writesFormat } from './outputs.js';
import { yarnJobs } from './yarn-jobs.js';
import { onYarn } from './yarn-stage.js';

const jobs = (isAlone: boolean) =>
  yarnJobs.filter(({ alone = false }) => alone === isAlone).map((job) => [job.name, job] as const);

onYarn('jobs on YARN', (stage) => {
  it.concurrent.each(jobs(false))('%s', (_name, job) => job.run(stage()));
  it.each(jobs(true))('%s', (_name, job) => job.run(stage()));

  it.concurrent.each(formats.filter(([, format]) => /multiple|parquet/.test(format)))(
    '%s API: the %s output format writes every row',
    (api, format) => writesFormat(stage(), api, format, `formats/${api}/${format}`),
  );
});
