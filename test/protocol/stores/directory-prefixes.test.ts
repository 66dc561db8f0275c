import { describe, expect, it } from 'vitest';
import { bucket, type TestJob } from '../../support/memory-daemon/index.js';
import { servers, type S3DoubleOptions } from '../../support/s3-double/index.js';
import { Refusal } from '../../support/s3-double/oddities.js';
import { S3Scene, startDouble, written } from '../s3-scene.js';

async function ozoneWith(keys: readonly string[], options: Partial<S3DoubleOptions> = {}) {
  const double = await startDouble({ quirks: servers.Ozone, ...options });
  for (const key of keys) await double.memory.put({ bucket, key }, Buffer.from('old'), {});
  return new S3Scene(double).serve();
}

async function read({ client }: TestJob, directories: readonly string[]): Promise<string[]> {
  const messages = await client.listCommittedFiles({
    directories: directories.map((key) => `s3a://${bucket}/${key}`),
  });
  return messages
    .flatMap(({ files }) => files.map(({ directory, path }) => `${directories[directory]}/${path}`))
    .sort();
}

const filesIn = (directory: string, length: number): string[] =>
  Array.from({ length }, (_, index) => `${directory}/${index}`);

describe('a store that takes the prefix p=1 for the directory p=1/, as Ozone does', () => {
  it.each([
    ['of a table', ['t/p=1', 't/p=10'], ['t/p=0', 't/p=2']],
    ['at the top of the bucket', ['p=1', 'p=10'], ['p=0', 'p=2']],
    ['at the top of the bucket, next to a shorter name', ['p=10', 'p=100'], ['p=1']],
  ])('a consistent read finds the partitions %s', async (_where, wanted, others) => {
    const newJob = await ozoneWith([...wanted, ...others].map((directory) => `${directory}/a`));
    expect(await read(newJob(), wanted)).toEqual(wanted.map((directory) => `${directory}/a`));
  });

  it('a consistent read follows the pages of its partitions, and no further', async () => {
    const wanted = [...filesIn('t/p=1', 1_100), 't/p=10/a'].sort();
    const prefixes: string[] = [];
    const newJob = await ozoneWith([...wanted, ...filesIn('t/p=2', 2_000)], {
      before: ({ query }) => prefixes.push(query.get('prefix') ?? ''),
    });
    expect(await read(newJob(), ['t/p=1', 't/p=10'])).toEqual(wanted);
    expect(prefixes.filter((prefix) => prefix.startsWith('t/'))).toEqual(['t/p=1', 't/', 't/']);
  });

  it('a consistent read needs no right to list the parent directory', async () => {
    const wanted = ['t/p=1/a', 't/p=10/a'];
    const newJob = await ozoneWith(wanted, {
      before: ({ query }) => {
        if (query.get('prefix') === 't/') throw new Refusal(403, 'AccessDenied', 'Access Denied');
      },
    });
    expect(await read(newJob(), ['t/p=1', 't/p=10'])).toEqual(wanted);
  });

  it('a consistent read omits half a job, after another job has written outside its destination', async () => {
    let release!: () => void;
    const held = new Promise<void>((resolve) => (release = resolve));
    const newJob = await ozoneWith(['t/old'], {
      before: ({ method, key, query }) =>
        method === 'POST' && key === 't/second' && query.has('uploadId') ? held : undefined,
    });
    // The directory of this job's change record has a name that starts the names of all the others.
    const other = newJob();
    await other.setup({ allowOtherLocations: true });
    const attempt = other.attempt(0);
    attempt.files.push({ inline: { uri: `s3a://${bucket}/elsewhere/a`, content: Buffer.from('a') } });
    await attempt.commit();
    await other.commit();
    const job = await written(newJob({ destination: `s3a://${bucket}/t` }), { first: '1', second: '2' });
    const commit = job.commit();
    await expect.poll(() => job.visible()).toHaveProperty('first');
    expect(await read(job, ['t']).finally(release)).toEqual(['t/old']);
    await commit;
  });

  it('an append replaces the files of the same name in each partition', async () => {
    const newJob = await ozoneWith(['t/p=1/a', 't/p=10/a']);
    const files = { 'p=1/a': 'new', 'p=10/a': 'newer' };
    const job = await written(newJob({ destination: `s3a://${bucket}/t` }), files);
    await job.commit();
    expect(job.visible()).toEqual(files);
  });
});
