import { beforeEach, describe, expect, it } from 'vitest';
import { Program, type ProgramSettings, type Write } from '../../proof/programs/program.js';
import { dayMs, SharedBucket } from '../../proof/programs/shared-bucket.js';
import { bucket } from '../../proof/world.js';

let lake: SharedBucket;
let runs = 0;
beforeEach(() => void (lake = new SharedBucket(1)));

const names = ['a', 'b', 'c', 'd'];
const filesOf = (content: string): Write['files'] => Object.fromEntries(names.map((name) => [name, content]));
const replace = { options: { conflictMode: 'replace' }, isInline: true } as const;

function writeOf(table: string, write: Partial<Write>): Write {
  return { token: `job-${++runs}`, directory: table, options: {}, files: filesOf('new'), ...write };
}

async function run(
  settings: ProgramSettings,
  write: Partial<Write> = {},
  livesLong = false,
): Promise<Program> {
  const program = new Program(lake, settings);
  await lake.settle(program.write(writeOf(settings.table, write)));
  if (livesLong) await lake.settle(program.maintain());
  await lake.settle(program.exit());
  return program;
}

/** Kills a program after this many changes to its table, and lets its commit become stale. */
async function kill(settings: ProgramSettings, changes: number, write: Partial<Write> = {}): Promise<void> {
  const program = new Program(lake, { delayMs: () => 10, ...settings });
  const died = new Promise<void>((resolve) => (program.store.onDeath = resolve));
  program.store.writesLeft = changes;
  void program.write(writeOf(settings.table, write));
  await lake.settle(died.then(() => lake.pass(200_000)));
}

const objectsIn = (table: string) =>
  [...lake.memory.entries(bucket)].filter(([key]) => key.startsWith(`${table}/`));
const rowsIn = (table: string): string[] =>
  objectsIn(table).flatMap(([key, { body }]) =>
    key.endsWith('_SUCCESS') ? [] : Buffer.from(body).toString(),
  );

/** Leaves a table in which two of four files are replaced. */
async function halfReplace(settings: ProgramSettings): Promise<void> {
  await run(settings, { files: filesOf('old') });
  await kill(settings, 4, replace);
  expect(rowsIn(settings.table).sort()).toEqual(['new', 'new', 'old', 'old']);
}

describe.each([
  ['exits at once', false],
  ['lives long enough for the upkeep of its private daemon', true],
])('a program that %s', (_name, livesLong) => {
  it.each([
    ['append', () => kill({ table: 'theirs' }, 2)],
    ['overwrite', () => halfReplace({ table: 'theirs' })],
    [
      'append with a file outside its destination',
      () =>
        kill({ table: 'theirs' }, 2, {
          directory: 'theirs/table',
          options: { allowOtherLocations: true },
          files: { ...filesOf('new'), [`s3://${bucket}/theirs/elsewhere/e`]: 'new' },
        }),
    ],
  ])("neither touches nor mentions another table's dead %s", async (_kind, die) => {
    await die();
    lake.time.nowMs += 8 * dayMs;
    const program = await run({ table: 'mine' }, replace, livesLong);
    expect([program.store.foreignWrites, program.messages]).toEqual([[], []]);
  });
});

it("a program repairs a dead job that has files in the program's table but another destination", async () => {
  const files = Object.fromEntries(names.map((name) => [`s3://${bucket}/mine/${name}`, 'dead']));
  await kill({ table: 'mine' }, 2, { directory: 'theirs', options: { allowOtherLocations: true }, files });
  await run({ table: 'mine' }, { files: { e: 'new' } });
  expect(rowsIn('mine')).toEqual(['new']);
});

it('a private daemon repairs a dead job in a table that its program has written', async () => {
  const program = new Program(lake, { table: 'mine' });
  await lake.settle(program.write(writeOf('mine', { files: { e: 'own' } })));
  await kill({ table: 'mine' }, 2);
  await lake.settle(program.maintain());
  expect(rowsIn('mine')).toEqual(['own']);
});

it("a share of gc does not roll back the predecessor of its program's job if repairs are off", async () => {
  const settings = { table: 'mine', recovery: false };
  await kill(settings, 2);
  lake.time.nowMs += 8 * dayMs;
  // A rollback would send its DELETEs during the upload, and they would land after the commit.
  const slowMs = (kind: string): number => ({ part: 1_000, delete: 3_000 })[kind] ?? 0;
  await run({
    ...settings,
    delayMs: ({ kind, at }) => 10 + (at?.key.startsWith('mine/') ? slowMs(kind) : 0),
  });
  expect(rowsIn('mine')).toHaveLength(4);
});

it('a share of gc keeps the record of a rolled-back file that has appeared late, and a daemon deletes it', async () => {
  await kill({ table: 'theirs' }, 2);
  const [key, { body, metadata }] = objectsIn('theirs')[0]!;
  await run({ table: 'theirs' }, { files: {} });
  await lake.memory.put({ bucket, key }, body, { metadata });
  lake.time.nowMs += 8 * dayMs;
  expect((await run({ table: 'mine' })).store.foreignWrites).toEqual([]);
  lake.time.nowMs += dayMs;
  await lake.settle(new Program(lake, { table: 'mine', isShared: true }).maintain());
  expect(rowsIn('theirs')).toEqual([]);
});

it('a job that uploads one part a day is not idle, and one that has stopped is', async () => {
  const program = new Program(lake, { table: 'slow' });
  const upload = (days: number): Promise<unknown> =>
    program.write(
      writeOf('slow', {
        files: { a: 'x'.repeat(12) },
        async betweenParts() {
          lake.time.nowMs += days * dayMs;
          await lake.pass(60_000);
          const other = new Program(lake, { table: 'other' });
          await other.write(writeOf('other', { files: {} }));
          await other.exit();
        },
      }),
    );
  expect(await lake.settle(upload(1))).toBe('published');
  await expect(lake.settle(upload(8))).rejects.toThrow(/aborted/);
});

it("a daemon that may not write a table does not delay the repair by the table's own daemon", async () => {
  await kill({ table: 'theirs' }, 2);
  const denied = new Program(lake, { table: 'mine', isShared: true, onlyReadsOthers: true });
  await lake.settle(denied.maintain());
  expect(denied.messages.join()).toMatch(/jobs repair .* with credentials that may write to the table/);
  const attempts = denied.store.foreignWrites.length;
  await lake.settle(lake.pass(30_000).then(() => denied.maintain()));
  expect(denied.store.foreignWrites).toHaveLength(attempts);
  await lake.settle(new Program(lake, { table: 'theirs', isShared: true }).maintain());
  expect(rowsIn('theirs')).toEqual([]);
});

const kms = { encryption: { mode: 'aws:kms', kmsKeyId: 'key-1' }, acl: 'bucket-owner-full-control' };
const open = { encryption: { mode: 'aws:kms', kmsKeyId: 'key-2' }, acl: 'public-read' };

it.each([
  [kms, {}],
  [kms, open],
  [{}, open],
])('a job with the protection %j keeps it if a daemon with %j finishes it', async (protection, other) => {
  await halfReplace({ table: 'theirs', protection });
  await lake.settle(new Program(lake, { table: 'mine', isShared: true, protection: other }).maintain());
  expect(rowsIn('theirs')).not.toContain('old');
  expect(objectsIn('theirs').map(([key]) => key)).toContain('theirs/_SUCCESS');
  for (const [key, { attributes }] of objectsIn('theirs'))
    expect(attributes?.protection, key).toEqual(protection);
});
