import { expect, it } from 'vitest';
import { runJob } from '../../src/index.js';
import { Bucket, startCommand } from './lakes.js';

const bucket = new Bucket();

it('`jobs list TABLE --limit` reads jobs only until it has found enough', async () => {
  const [rare, busy] = [bucket.newTable(), bucket.newTable()];
  for (const table of [rare, ...Array<string>(20).fill(busy)])
    await runJob(table, { store: bucket.store }, () => undefined);
  const list = async (table: string): Promise<{ destinations: string[]; jobsRead: number }> => {
    const before = bucket.observer.lastSeq;
    const { stdout } = await startCommand(['jobs', 'list', table, '--limit', '2', '--json'], bucket.env)
      .result;
    return {
      destinations: stdout
        .trim()
        .split('\n')
        .map((line) => (JSON.parse(line) as { destination: string }).destination),
      jobsRead: bucket.observer.select({}, before).filter(({ key }) => key.endsWith('/job.json')).length,
    };
  };
  const { destinations, jobsRead } = await list(busy);
  expect(destinations).toEqual([busy, busy]);
  // The store's dates have whole seconds, so the other table's job may be in the first batch.
  expect(jobsRead).toBeLessThanOrEqual(4);
  expect(await list(rare)).toEqual({ destinations: [rare], jobsRead: 21 });
});
