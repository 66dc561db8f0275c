import { expect, it } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import type { AppContext } from '../../../src/app/app.js';
import { findWinners } from '../../../src/app/decision/find-winners.js';
import { JobAttempt } from '../../../src/app/records/job-attempt.js';
import type { Job } from '../../../src/app/records/job.js';
import { Roots, type Root } from '../../../src/app/records/roots.js';
import { WrittenRecords } from '../../../src/app/records/written-records.js';
import type { JobToken, TaskName } from '../../../src/core/ids.js';
import type { ListPageOptions, ObjectPage } from '../../../src/ports/object-store.js';

const token = 'job' as JobToken;

/** A store that lists the given records, named `task/number`, in exactly the given pages and order. */
class ListsAs extends MemoryObjectStore {
  constructor(private readonly pages: readonly (readonly string[])[]) {
    super({ buckets: ['b'] });
  }

  override async list(bucket: string, prefix: string, { continuation = '0' }: ListPageOptions) {
    const { objects } = await super.list(bucket, prefix, {});
    const at = Number(continuation);
    const page: ObjectPage = {
      objects: (this.pages[at] ?? []).map((name) => objects.find(({ key }) => key === `${prefix}${name}`)!),
      prefixes: [],
    };
    return at + 1 < this.pages.length ? { ...page, next: String(at + 1) } : page;
  }
}

/** Returns the winners that findWinners chooses if the store lists the records in these pages. */
async function chosenFrom(...pages: readonly (readonly string[])[]): Promise<string[]> {
  const store = new ListsAs(pages);
  const root: Root = {
    uri: { scheme: 's3', bucket: 'b', key: '' },
    storeName: 'memory',
    store,
    staging: { bucket: 'b', key: 'st' },
    principals: undefined,
  };
  const job = new JobAttempt(root, token, 0);
  for (const name of new Set(pages.flat())) {
    const [task, number] = name.split('/');
    await job.createRecord({
      kind: 'pendingset',
      token,
      root: 's3://b',
      files: [],
      inline: [],
      attempt: { task: task as TaskName, number: Number(number), id: name },
    });
  }
  const ctx = {
    roots: new Roots([root]),
    options: { recordConcurrency: 4, heldBytes: 0 },
    written: new WrittenRecords(0),
  } as unknown as AppContext;
  Object.assign(job, { record: { options: {} } });
  const { list } = await findWinners(ctx, job as unknown as Job, {});
  return [...list].map(({ attempt }) => attempt.id);
}

it('findWinners picks one attempt per task, even if a task’s records span two pages', async () => {
  const chosen = ['m-0/1', 'm-1/2', 'm-10/0'];
  expect(await chosenFrom(['m-0/0', 'm-0/1', 'm-1/0'], ['m-1/1', 'm-1/2', 'm-10/0'])).toEqual(chosen);
  // Some stores start a page with the last key of the previous page.
  expect(await chosenFrom(['m-0/1', 'm-1/0'], ['m-1/0', 'm-1/2'], ['m-1/2', 'm-10/0'])).toEqual(chosen);
});

it.each([
  ['on one page', [['m-0/0', 'm-1/0', 'm-0/1']]],
  ['on two pages', [['m-0/0', 'm-1/0'], ['m-0/1']]],
])(
  'findWinners rejects a listing that is out of order %s, because it could pick two attempts of one task',
  async (_, pages) => {
    await expect(chosenFrom(...pages)).rejects.toMatchObject({
      reason: 'RECORD_UNREADABLE',
      message:
        'the record st/job/0/tasks/m-0/1 cannot be used: the store lists it after st/job/0/tasks/m-1/0, but the listing must be sorted by key',
    });
  },
);
