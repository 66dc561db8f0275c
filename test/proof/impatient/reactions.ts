import { isDeepStrictEqual } from 'node:util';
import { deadNames, deadToken, filesOf, type Scene, type Table } from './scene.js';

export interface Circumstances {
  /** The operator will ask for an abort, which may take back a complete job that nobody has touched. */
  readonly willAbort: boolean;
}

/** Acts after the crash. Returns the tables that may be there once the dead job has ended. */
type Reaction = (scene: Scene, circumstances: Circumstances) => Promise<readonly Table[]>;

const newNames = ['w', 'x', 'y', 'z'];

function rerun(names: readonly string[]): Reaction {
  return async (scene) => {
    const { write, before, after } = scene;
    const wasComplete = scene.visibleOfDead.length === deadNames.length;
    const driver = await scene.prepare('rerun', names);
    if (write.mode === 'fail' && wasComplete) {
      await driver.commit();
      scene.expect(driver.failure?.reason === 'DESTINATION_EXISTS', 'mode fail accepted a complete table');
      scene.expectTable('after the refused rerun', [after]);
    } else {
      await scene.succeed(driver);
      const isKept = wasComplete || deadNames.some((name) => name in before);
      const bases = isKept ? [before, after] : [before];
      scene.expectTable(
        'after the rerun',
        bases.map((base) => scene.committed(base, filesOf('rerun', names))),
      );
    }
    scene.expect(scene.marker !== undefined, 'the rerun left no success marker');
    return [scene.table];
  };
}

/** A change by another tool must survive. If the tool changed nothing, the job must end whole or not at all. */
function byHand(change: (scene: Scene) => Promise<void>, { mayFinish = false } = {}): Reaction {
  return async (scene, { willAbort }) => {
    const { table, before, after } = scene;
    await change(scene);
    if (!isDeepStrictEqual(table, scene.table)) return mayFinish ? [scene.table, after] : [scene.table];
    return scene.visibleOfDead.length === deadNames.length && !willAbort ? [after] : [before, after];
  };
}

function rewrite(names: readonly string[]): Reaction {
  return async (scene) => {
    const isUntraceable = scene.write.mode !== 'replace' && scene.visibleOfDead.length === 0;
    await scene.remove(Object.keys(scene.table));
    await scene.put({ ...filesOf('other', names), _SUCCESS: '' });
    // `jobs commit` may still add a job none of whose keys was touched. That loses nothing.
    const mayAdd = names !== deadNames && (isUntraceable || scene.write.isInline);
    return mayAdd ? [scene.table, { ...scene.table, ...filesOf(deadToken, deadNames) }] : [scene.table];
  };
}

export const reactions = {
  waits: byHand(() => Promise.resolve()),
  'reruns with the same names': rerun(deadNames),
  'reruns with new names': rerun(newNames),
  async 'loads what is missing'(scene) {
    await scene.succeed(await scene.prepare('loader', deadNames, { mode: 'append', skipsExisting: true }));
    const { table } = scene;
    scene.expect(
      deadNames.every((name) => name in table),
      'the loader succeeded, but files are missing',
    );
    return [table];
  },
  'copies the missing files': byHand((scene) =>
    scene.put(
      filesOf(
        'copy',
        deadNames.filter((name) => !(name in scene.table)),
      ),
    ),
  ),
  // The records hold the content of inline files, so the whole job may still be published.
  'deletes the new files': byHand((scene) => scene.remove(scene.visibleOfDead), { mayFinish: true }),
  'deletes the old files': byHand((scene) =>
    scene.remove(scene.write.old.filter((name) => !(name in scene.after))),
  ),
  'rewrites the table with the same names': rewrite(deadNames),
  'rewrites the table with new names': rewrite(newNames),
} satisfies Record<string, Reaction>;
