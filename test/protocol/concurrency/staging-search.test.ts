import { beforeEach, expect, it } from 'vitest';
import { startCommandLake, type CommandLake } from '../../support/daemon/command-lake.js';
import { prefixPolicy } from '../../support/s3-double/index.js';

const top = '.commitbridge/jobs';
const team = `sales/${top}`;
const marker = { bucket: 'lake', key: `${team}/.staging-root` };
/** Makes `publish` use the staging root of a daemon for the whole bucket. */
const asDaemon = `--mode overwrite --staging s3://lake/${top}`;

let lake: CommandLake;
beforeEach(async () => void (lake = await startCommandLake()));

const publish = (rest: string): ReturnType<CommandLake['run']> => lake.run(`publish ${lake.source} ${rest}`);
const keys = (): string[] => lake.s3.memory.objects('lake').map(({ key }) => key);

/** Overwrites the table without a configuration, and returns the staging root that the job used. */
async function searched(): Promise<string[]> {
  const before = new Set(keys());
  expect(await publish('s3://lake/sales/t --mode overwrite')).toMatchObject({ code: 0 });
  return keys().flatMap((key) =>
    before.has(key) ? [] : (/^(.*)\/[^/]+\/0\/job\.json$/.exec(key)?.[1] ?? []),
  );
}

it('job state that came with a copied bucket does not split the queue', async () => {
  const { memory } = lake.s3;
  await publish('s3://old/t');
  for (const { key, body } of memory.objects('old'))
    await memory.put({ bucket: 'lake', key: `sales/${key}` }, body, {});
  expect(await searched()).toEqual([top]);
  expect(await publish(`s3://lake/sales/t ${asDaemon}`)).toMatchObject({ code: 0 });
});

it('a stray file does not make a staging root', async () => {
  await lake.s3.memory.put({ bucket: 'lake', key: `${team}/x/note.txt` }, Buffer.from('a'), {});
  expect(await searched()).toEqual([top]);
});

it.each(['has jobs', 'is idle'])(
  'a configured staging root is marked, and is still found if an older release left it unmarked and it %s',
  async (state) => {
    const { memory } = lake.s3;
    await publish(`s3://lake/sales/t --staging s3://lake/${team}`);
    expect(memory.peek(marker)).toBeDefined();
    const jobs = state === 'is idle' ? keys().filter((key) => key.includes('/0/')) : [];
    await memory.deleteMany('lake', [marker.key, ...jobs]);
    expect(await searched()).toEqual([team]);
    expect(memory.peek(marker)).toBeDefined();
  },
);

it('the writer that splits the queue is warned once, and the refusal’s steps undo the split', async () => {
  const { options, memory } = lake.s3;
  options.policy = prefixPolicy('lake', 'sales/');
  expect((await publish('s3://lake/sales/scratch/x')).stderr).toContain(
    'refuses to overwrite tables below s3://lake/sales',
  );
  expect((await publish('s3://lake/sales/scratch/y')).stderr).not.toContain('refuses');
  options.policy = undefined;
  const { stderr } = await publish(`s3://lake/sales/t ${asDaemon}`);
  const [, command = stderr, prefix = '?'] =
    /`commitbridge ([^`]+)` shows no job, and delete everything below s3:\/\/lake\/(\S+\/)/.exec(stderr) ??
    [];
  expect(await lake.run(command)).toMatchObject({ code: 0, stdout: '' });
  await memory.deleteMany(
    'lake',
    keys().filter((key) => key.startsWith(prefix)),
  );
  expect(await publish(`s3://lake/sales/t ${asDaemon}`)).toMatchObject({ code: 0 });
});
