import { listCommittedFiles } from '../../../src/app/reads/list-committed-files.js';
import { isCommitterError } from '../../../src/core/errors.js';
import { DriverDied, principal, type Driver, type DriverOptions } from '../driver.js';
import type { Stage } from '../stage.js';
import { isRepeatable } from '../world.js';

/** More files than a daemon publishes at once. */
export const names = ['a', 'b', 'c', 'd', 'e'];

export async function readyJob(stage: Stage, options: DriverOptions, files = names): Promise<Driver> {
  const driver = stage.driver(options);
  await driver.setup();
  await driver.runTask(0, files);
  return driver;
}

export function visibleOf({ checks }: Stage, token: string): string[] {
  return checks.published().flatMap((file) => (file.token === token ? file.name : []));
}

/** Commits until the job has reached that point, and then kills its daemon and its driver. Use it in `prepare`. */
export async function dieWhen(
  stage: Stage,
  driver: Driver,
  point: 'a file is visible' | 'it is published' | (() => boolean),
): Promise<void> {
  const { world, checks } = stage;
  const { onEffect, driversDieToo } = world;
  const { token } = driver.options;
  const daemon = world.daemon();
  world.driversDieToo = true;
  world.onEffect = (kind) => {
    onEffect(kind);
    const isPublished = checks.factsOfSync(token)[0]?.outcome === 'published';
    const isReached = point === 'it is published' ? isPublished : visibleOf(stage, token).length > 0;
    if (typeof point === 'function' ? point() : isReached) daemon.die();
  };
  await driver.commit().catch((error: unknown) => {
    if (!(error instanceof DriverDied)) throw error;
  });
  await world.pass(2_000);
  Object.assign(world, { onEffect, driversDieToo });
}

/**
 * Lists the driver's table consistently. Returns `undefined` if the table is reported as damaged. If another job
 * keeps disturbing the listing, the reader retries later, as the error advises.
 */
export async function listTable(driver: Driver): Promise<string[] | undefined> {
  const directories = [driver.ref.destination];
  try {
    const { files } = await driver.call(
      (ctx) => listCommittedFiles(ctx, { directories }, principal),
      undefined,
      (error) => isRepeatable(error) || isCommitterError(error, 'CONCURRENT_OPERATION'),
    );
    return Array.from(files, ({ path }) => path).sort();
  } catch (error) {
    if (isCommitterError(error, 'TABLE_DAMAGED')) return undefined;
    throw error;
  }
}
