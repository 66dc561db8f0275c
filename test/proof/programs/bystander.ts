import type { Snapshot } from '../world-store.js';
import { bucket, stagingKey } from '../world.js';
import { Program } from './program.js';
import { dayMs, SharedBucket } from './shared-bucket.js';

/** Many runs of a scenario leave the same jobs in the same states, and each of those is worth one trial. */
const results = new Map<string, readonly string[]>();

/**
 * Runs another team's program on a copy of a bucket, eight days later. The program writes its own table, does its share of
 * `gc`, and lives long enough for the upkeep of a private daemon. The copy keeps the scenario's own recovery unchanged.
 *
 * @returns a violation for each request that was meant to change another table, and for each advice about one.
 */
export async function runBystander(snapshot: Snapshot): Promise<readonly string[]> {
  const state = snapshot.map(stateOf).join();
  const violations = results.get(state) ?? (await tryOn(snapshot));
  results.set(state, violations);
  return violations;
}

/** Leaves out the random and hashed parts of names, and the dates in records. */
function stateOf([key, { body }]: Snapshot[number]): string {
  const isState = key.startsWith(stagingKey) && /\/(?:decision|outcome)\.json$/.test(key);
  const value = isState ? /"(?:decision|outcome)":"[a-z-]+"/.exec(Buffer.from(body).toString())?.[0] : '';
  return `${key.replaceAll(/[0-9a-f]{16,}/g, '')} ${value}`;
}

async function tryOn(snapshot: Snapshot): Promise<string[]> {
  const lake = new SharedBucket(1);
  for (const [key, { body, metadata }] of snapshot)
    await lake.memory.put({ bucket, key }, body, { metadata });
  lake.time.nowMs += 8 * dayMs;
  const program = new Program(lake, { table: 'bystander' });
  const run = async (): Promise<void> => {
    await program.write({ token: 'bystander', directory: 'bystander', options: {}, files: {} });
    await lake.pass(60_000);
    await program.maintain();
    await program.exit();
  };
  await lake.settle(run());
  return [
    ...program.store.foreignWrites.map((request) => `a program with another table has sent ${request}`),
    ...program.messages.map((message) => `a program with another table was told: ${message}`),
  ];
}
