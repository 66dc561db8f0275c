import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { damagePrefix } from '../../../src/core/layout/damage-layout.js';
import { CrashedTable } from '../../support/memory-daemon/crashed-table.js';
import { bucket, closeAllDaemons, expectError, staging } from '../../support/memory-daemon/index.js';
import { append, replace } from '../../support/memory-daemon/shared-table.js';

const healthy = { warnings: [], hasMarker: true };
const uris = (...names: string[]): string[] => names.map((name) => `s3://${bucket}/t/${name}`);

let table: CrashedTable;
beforeEach(async () => void (table = await new CrashedTable().start()));
afterEach(closeAllDaemons);

it.each(['access-denied', 'invalid', 'immutable', 'unsupported', 'key-too-long', 'conflict'] as const)(
  '`jobs repair` frees a table and reports its files if one key always fails as %s',
  async (kind) => {
    // The upload over the newest object is completed first.
    await table.put('b', 'a');
    await table.crash(['a', 'b'], replace);
    const { faults, app } = table.daemon;
    const ops = kind === 'conflict' ? ['complete'] : ['complete', 'abort', 'uploadPart', 'listParts'];
    faults.watch(({ op, key }) => (key === 't/b' && ops.includes(op) ? { fail: 'before', kind } : undefined));
    expect((await app.admin.repair('dead', 'by hand')).refused[0]).toContain('fault before');
    expect(await app.admin.show('dead')).toMatchObject({
      state: 'left',
      visibleFiles: uris('a'),
      oldFiles: uris('b'),
    });
    expect([await table.commit(['x'], replace), await table.listed()]).toEqual([healthy, ['x']]);
  },
);

it.each(['access-denied', 'unavailable'] as const)(
  'a job succeeds although the abort of a loser always fails as %s',
  async (kind) => {
    const { job, daemon } = await table.shared.job(['a'], append, { on: table.daemon });
    await job.runTask(0, { a: 'later' }, 1);
    daemon.faults.watch(({ op }) => (op === 'abort' ? { fail: 'before', kind } : undefined));
    await job.commit();
    await daemon.idle();
    expect([job.visible(), job.openUploads()]).toEqual([{ a: 'later' }, ['a']]);
    daemon.faults.watch();
    await table.gc();
    expect([job.openUploads(), job.recordsLeft()]).toEqual([[], []]);
  },
);

it.each([
  { denied: ['complete'], advised: [] },
  { denied: ['complete', 'abort', 'uploadPart'], advised: ['abort'] },
])(
  'an error suggests `jobs repair` only if the rollback fails (denied: $denied)',
  async ({ denied, advised }) => {
    const { job, daemon } = await table.shared.job(['a'], append, { on: table.daemon });
    daemon.faults.watch(({ op }) =>
      denied.includes(op) ? { fail: 'before', kind: 'access-denied' } : undefined,
    );
    const errors = {
      commit: await job.commit().then(() => '', String),
      abort: await job.abort().then(() => '', String),
    };
    expect(errors.commit).toContain('fault before');
    expect(
      Object.entries(errors).flatMap(([call, text]) => (text.includes('jobs repair') ? call : [])),
    ).toEqual(advised);
  },
);

describe.each([append, replace])(
  'a forced abort that deletes an overwritten file, in $conflictMode',
  (mode) => {
    const force = (): Promise<unknown> => table.daemon.app.admin.abort('dead', 'by hand', true);
    beforeEach(async () => {
      await table.put('b', 'a', 'other');
      await table.crash(['a', 'b'], mode);
      for (const upload of table.memory.uploads(bucket)) await table.memory.abort(upload);
    });

    it.each([
      ['the file is restored', () => table.put('a')],
      ['the table is overwritten', () => table.commit(['x'], replace)],
    ])('damages the table until %s', async (_, mend) => {
      await force();
      expect(await table.daemon.app.admin.show('dead')).toMatchObject({
        table: 'damaged',
        visibleFiles: [],
        missingFiles: uris('a'),
        oldFiles: uris('b', 'other'),
      });
      expect(await table.commit(['y'])).toEqual({
        warnings: [expect.stringContaining('forced abort')],
        hasMarker: false,
      });
      await mend();
      expect(await table.commit(['z'])).toEqual(healthy);
    });

    it.each(['before', 'after'] as const)(
      'gc records the damage if the command’s write fails %s its effect',
      async (fail) => {
        table.daemon.faults.watch(({ op, key }) =>
          op === 'put' && key.startsWith(damagePrefix(staging)) ? { fail } : undefined,
        );
        await expect(force()).rejects.toThrow('fault');
        table.daemon.faults.watch();
        await table.gc();
        await expectError(table.listed(), 'TABLE_DAMAGED');
      },
    );
  },
);
