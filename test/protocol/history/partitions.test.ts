import { afterEach, expect, it } from 'vitest';
import { closeAllDaemons, TestJob } from '../../support/memory-daemon/index.js';
import { append, Scene } from './scene.js';

afterEach(closeAllDaemons);

const keyed = { ...append, idempotencyKey: 'k' };

it('a commit reports its partitions with decoded values, also when it is retried or repeated', async () => {
  const scene = await Scene.start();
  const files = {
    'city=K%C3%B6ln%2FBonn/sub/a': 'rows',
    'city=__HIVE_DEFAULT_PARTITION__/b': 'rows',
    'city=/c': 'rows',
    'city=x/_log': 'text',
  };
  const job = await scene.ready('first', files, keyed, { path: 'env=prod/t/day=1' });
  const overlapping = await scene.ready('second', { 'city=y/a': 'rows' }, keyed, {
    path: 'env=prod/t/day=1',
  });
  const day = { column: 'day', value: '1' };
  const partitions = [
    { directory: 'city=', values: [day, { column: 'city', value: '' }] },
    { directory: 'city=K%C3%B6ln%2FBonn', values: [day, { column: 'city', value: 'Köln/Bonn' }] },
    { directory: 'city=__HIVE_DEFAULT_PARTITION__', values: [day, { column: 'city' }] },
  ];
  for (const { client, ref } of [job, job, overlapping]) {
    const { publishedPartitions } = await client.commitJob({ job: ref, listPaths: true });
    expect(publishedPartitions).toMatchObject({ partitions });
    expect(publishedPartitions!.partitions[2]!.values[1]).not.toHaveProperty('value');
  }
  const rerun = new TestJob(job.client, scene.memory, { destination: job.destination });
  expect(await rerun.setup(keyed, { listPartitions: true })).toMatchObject({
    publishedPartitions: { partitions },
  });
});

it("a repeated run gets all partitions of the first, even if the key's record has only a sample", async () => {
  const scene = await Scene.start();
  const files = Array.from({ length: 1_001 }, (_, day) => [`day=${day}/a`, 'rows'] as const);
  await scene.write('first', Object.fromEntries(files), keyed);
  const rerun = new TestJob(scene.daemon.client, scene.memory, { destination: 's3a://lake/t' });
  expect(await rerun.setup(keyed, { listPartitions: true })).toHaveProperty(
    'publishedPartitions.partitions.length',
    1_001,
  );
});
