import { afterEach, expect, it } from 'vitest';
import type { AppOptions } from '../../../src/app/context.js';
import { collectGarbage } from '../../../src/app/gc/collect-garbage.js';
import type { GcOptions } from '../../../src/app/gc/gc-options.js';
import { parseUri } from '../../../src/core/uri.js';
import { day, GcScene } from '../../support/gc-scene.js';
import { bucket, closeAllDaemons } from '../../support/memory-daemon/index.js';

afterEach(closeAllDaemons);

const chosen = (automaticGc: boolean): Partial<AppOptions> => ({ retention: { automaticGc, ttlMs: day } });
const automatic = { isAutomatic: true };
const elsewhere = { within: parseUri(`s3://${bucket}/other`, 'uri') };

const collectors: Record<string, [Partial<AppOptions>, Partial<GcOptions>]> = {
  program: [{ ...chosen(true), isPrivate: true }, automatic],
  daemon: [chosen(true), automatic],
  command: [chosen(true), {}],
  'command without automatic gc': [chosen(false), {}],
  'that command for another table': [chosen(false), elsewhere],
};

async function usedKey({ retention }: Partial<AppOptions>): Promise<GcScene> {
  const scene = await GcScene.start({}, { retention });
  const job = scene.newJob();
  await job.setup({ idempotencyKey: 'monday' });
  await job.runTask(0, { a: 'a' });
  await job.commit();
  scene.later(31 * day);
  return scene;
}

async function collect(scene: GcScene, name: string): Promise<void> {
  const [own, run] = collectors[name]!;
  const { context } = scene.operator.app;
  const ctx = { ...context, options: { ...context.options, ...own } };
  await collectGarbage(ctx, { olderThanMs: 7 * day, ttlMs: 7 * day, dryRun: false, ...run });
}

const receiptsOf = ({ memory }: GcScene): string[] =>
  memory.objects(bucket).flatMap(({ key }) => (key.includes('.used-keys/') ? key : []));

it.each([
  ['with automatic gc', chosen(true), Object.keys(collectors)],
  ['without automatic gc', chosen(false), ['command without automatic gc']],
  ['that recorded no choice', {}, Object.keys(collectors).filter((name) => name !== 'program')],
])('the key of a writer %s expires only as that writer expects', async (_name, writer, expected) => {
  const expiredBy: string[] = [];
  for (const name of Object.keys(collectors)) {
    const scene = await usedKey(writer);
    await collect(scene, name);
    if (receiptsOf(scene).length === 0) expiredBy.push(name);
  }
  expect(expiredBy).toEqual(expected);
});

it('gc keeps a receipt that it may not read', async () => {
  const scene = await usedKey(chosen(true));
  scene.operator.faults.watch(({ op, key }) =>
    op === 'get' && key.includes('.used-keys/') ? { fail: 'before', kind: 'access-denied' } : undefined,
  );
  await collect(scene, 'daemon');
  expect(receiptsOf(scene)).toHaveLength(2);
});

it('automatic gc reads a bounded number of kept receipts, and still expires newer ones', async () => {
  const scene = await usedKey(chosen(false));
  const kept = { bucket, key: receiptsOf(scene)[0]! };
  const { body } = (await scene.memory.get(kept))!;
  const put = (n: number, content: Uint8Array): Promise<unknown> =>
    scene.memory.put({ bucket, key: kept.key.slice(0, -64) + String(n).padStart(64, '0') }, content, {});
  for (let n = 0; n < 1_300; n++) await put(n, body);
  scene.later(day);
  await put(
    9_999,
    Buffer.from(Buffer.from(body).toString().replace('"automaticGc":false', '"automaticGc":true')),
  );
  scene.later(31 * day);
  await collect(scene, 'daemon');
  expect(receiptsOf(scene)).toHaveLength(1_302);
  expect(scene.operator.faults.calls.filter(({ op }) => op === 'get').length).toBeLessThan(1_100);
});
