import { collectGarbage } from '../../../src/app/gc/collect-garbage.js';
import { Maintenance } from '../../../src/app/gc/maintenance.js';
import { isCommitterError } from '../../../src/core/errors.js';
import { bucket, Daemon } from '../world.js';
import { deadToken, type Scene } from './scene.js';

const ttlMs = 365 * 86_400_000;

async function repairLoop({ world }: Scene): Promise<void> {
  const { context } = world.daemon();
  const polls = context.roots.all.map((root) => new Maintenance(context, root, { intervalMs: 0, ttlMs }));
  for (let minutes = 0; minutes < 5; minutes++) {
    await world.pass(60_000);
    for (const maintenance of polls) await maintenance.poll();
  }
}

export async function gc(scene: Scene): Promise<void> {
  const { jobs } = await collectGarbage(scene.world.daemon().context, {
    olderThanMs: -1,
    ttlMs,
    dryRun: false,
  });
  for (const { problem } of jobs) scene.expect(problem === undefined, `gc failed: ${problem}`);
}

/** Runs a command, and then whichever command its error recommends, until no message recommends one. */
async function followAdvice(scene: Scene, first: string): Promise<void> {
  let command: string | undefined = first;
  for (let steps = 0; command !== undefined && steps < 3; steps++) {
    const [action, token = '', destination, flag] = command.split(' ');
    scene.expect(destination === `s3://${bucket}/out`, `"jobs ${command}" does not name the destination`);
    const { app } = new Daemon(scene.world, 0);
    try {
      if (action === 'commit') await app.admin.commit(token);
      else if (action === 'show') await app.admin.show(token);
      else if (action === 'repair') await app.admin.repair(token, 'by hand');
      else await app.admin.abort(token, 'by hand', flag === '--force');
      command = undefined;
    } catch (error) {
      if (!isCommitterError(error)) throw error;
      scene.expect(steps === 0, `the recommended "jobs ${command}" failed: ${error.message}`);
      command = /`commitbridge jobs ([^`]+)`/.exec(error.message)?.[1];
    }
    await app.close();
  }
}

const job = `${deadToken} s3://${bucket}/out`;

/** Everything that can end the dead job. */
export const endings = {
  'the repair loop': repairLoop,
  gc,
  async 'a later append'(scene) {
    await scene.world.pass(60_000);
    await scene.succeed(await scene.prepare('later', ['later'], { mode: 'append' }));
    await scene.remove(['later']);
  },
  'jobs repair': (scene) => followAdvice(scene, `repair ${job}`),
  'jobs abort': (scene) => followAdvice(scene, `abort ${job}`),
  'jobs abort --force': (scene) => followAdvice(scene, `abort ${job} --force`),
  async 'jobs commit'(scene) {
    // For an undecided job the command stops and recommends an abort.
    const { state } = await scene.world.daemon().app.admin.show(deadToken);
    await followAdvice(scene, `${state === 'undecided' ? 'abort' : 'commit'} ${job}`);
  },
} satisfies Record<string, (scene: Scene) => Promise<void>>;
