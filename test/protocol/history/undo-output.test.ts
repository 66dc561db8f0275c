import { afterEach, describe, expect, it } from 'vitest';
import { closeAllDaemons } from '../../support/memory-daemon/index.js';
import { overwrite, Scene } from './scene.js';

afterEach(closeAllDaemons);

const add = "ALTER TABLE my_table ADD IF NOT EXISTS PARTITION (`day` = '1');";
const drop = "ALTER TABLE my_table DROP IF EXISTS PARTITION (`day` = '2');";
const statementsIn = ({ stdout }: { stdout: string }): string[] => stdout.match(/ALTER .*/g) ?? [];

async function overwritten(): Promise<Scene> {
  const scene = await Scene.start();
  await scene.write('load', { 'day=1/a': 'rows' });
  await scene.write('oops', { 'day=2/b': 'rows' }, overwrite);
  return scene;
}

it('prints the statements for the catalog again if the command is repeated', async () => {
  const scene = await overwritten();
  expect(statementsIn(await scene.run('undo', '--yes', 'oops'))).toEqual([add, drop]);
  const repeated = await scene.run('undo', '--yes', 'oops');
  expect(repeated.stdout).toContain('has already undone job oops');
  expect(statementsIn(repeated)).toEqual([add, drop]);
  expect((await scene.run('history')).stdout).toMatch(/ undo .* day=1 +day=2 \(perhaps in part\) /);
});

// Spark deletes the directory of a managed table's partition when it drops that partition.
describe('prints no statement that drops a partition', () => {
  it.each([
    ['with other files in a subdirectory', 'day=2/b', 'day=2/first/a'],
    ['with other files beside its subdirectory', 'day=2/second/b', 'day=2/first/a'],
    ['of another table below the destination', 'returns/day=2/b', 'day=2/a'],
  ])('%s', async (_name, own, other) => {
    const scene = await Scene.start();
    await scene.write('load', { [other]: 'rows' });
    await scene.write('oops', { [own]: 'rows' });
    expect(statementsIn(await scene.run('undo', '--yes', 'oops'))).toEqual([]);
    expect(scene.files()).toEqual({ [other]: 'rows' });
  });

  it('that another job has filled since the plan', async () => {
    const scene = await overwritten();
    const writer = await scene.ready('writer', { 'day=2/c': 'rows' }, undefined, {
      on: await scene.newDaemon(),
    });
    let written: Promise<unknown> | undefined;
    scene.daemon.faults.watch(({ op }) =>
      op === 'initiate' ? { hold: 'before', until: (written ??= writer.commit()) } : undefined,
    );
    expect(statementsIn(await scene.run('undo', '--yes', 'oops'))).toEqual([add]);
    expect(scene.files()).toEqual({ 'day=1/a': 'rows', 'day=2/c': 'rows' });
  });
});

it.each([
  ['100 files', 100, 4, 'Copied 100 of 100 files, 400 B of 400 B.'],
  ['one file of 6 GiB', 1, 6 * 2 ** 30, 'Copied 1 of 1 files, 6.0 GiB of 6.0 GiB.'],
])('prints the progress of %s in a few lines', async (_name, files, bytes, last) => {
  const scene = await Scene.start();
  for (let file = 0; file < files; file++) await scene.put(`part-${file}`, 'rows');
  if (files === 1) scene.memory.claimedSizes.set('t/part-0', bytes);
  await scene.write('oops', { a: 'rows' }, overwrite);
  const lines = (await scene.run('undo', '--yes', 'oops')).stderr.match(/^Copied .*/gm) ?? [];
  expect(lines.length).toBeGreaterThanOrEqual(5);
  expect(lines.length).toBeLessThanOrEqual(10);
  expect(lines.at(-1)).toBe(last);
});
