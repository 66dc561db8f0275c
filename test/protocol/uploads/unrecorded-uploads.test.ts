import { afterEach, describe, expect, it, onTestFinished } from 'vitest';
import { probeKey } from '../../../src/adapters/probe/probe-key.js';
import { SystemRandom } from '../../../src/adapters/system/random.js';
import { loadConfig } from '../../../src/config/load.js';
import { buildApp } from '../../../src/wiring/build-app.js';
import { Refusal, type KnownCall } from '../../support/aws-rules/index.js';
import { GcScene } from '../../support/gc-scene.js';
import { bucket, closeAllDaemons } from '../../support/memory-daemon/index.js';
import { RecordingLogger } from '../../support/recording-logger.js';
import type { S3Double } from '../../support/s3-double/index.js';
import { unmeasured } from '../../support/silent.js';
import { S3Scene, startDouble, storeSettings } from '../s3-scene.js';

const hour = 3_600_000;
const table = { scheme: 's3', bucket, key: 'table' };
const probeIn = (directory: string) => ({ bucket, key: probeKey(directory, new SystemRandom()) });
const openKeys = ({ memory }: Pick<S3Double, 'memory'>) => memory.uploads().map(({ key }) => key);

async function engineOn(double: S3Double) {
  const env = {
    ...storeSettings('main', double),
    COMMITBRIDGE_ROOTS: JSON.stringify([{ uri: `s3://${bucket}/`, store: 'main' }]),
    COMMITBRIDGE_RETRY_BASE_DELAY: '1ms',
  };
  const logger = new RecordingLogger();
  const app = await buildApp({ config: loadConfig({ env }).config, logger, metrics: unmeasured });
  onTestFinished(() => app.close());
  const root = app.engine.roots.all[0]!;
  return {
    app,
    store: root.store,
    probes: {
      store: () => app.probes.get(0)!.run(undefined),
      output: () => app.engine.tryOutput!(root, table),
      attributes: () => app.engine.tryAttributes!(root, table, { tags: [{ key: 'a', value: 'b' }] }),
    },
    warnings: () => logger.lines.filter(({ message }) => message === 'an unused upload may be left open'),
  };
}

/** Fails the first requests of one kind for each key. */
function failing(wanted: KnownCall['kind'], times: number): (call: KnownCall) => void {
  const counts = new Map<string, number>();
  return ({ kind, key }) => {
    if (kind !== wanted) return;
    counts.set(key, (counts.get(key) ?? 0) + 1);
    if (counts.get(key)! <= times) throw new Refusal(500, 'InternalError');
  };
}

const denying =
  (denied: KnownCall['kind']) =>
  ({ kind }: KnownCall) => {
    if (kind === denied) throw new Refusal(403, 'AccessDenied', 'Access Denied');
  };

describe('the uploads of probes', () => {
  it.each([
    ['initiate', 'before'],
    ['initiate', 'after'],
    ['abort', 'before'],
    ['abort', 'after'],
  ] as const)('no upload stays if each %s fails once %s its effect', async (kind, when) => {
    const double = await startDouble({ [when]: failing(kind, 1) });
    const { probes, warnings } = await engineOn(double);
    for (const probe of Object.values(probes)) await probe();
    expect([openKeys(double), warnings()]).toEqual([[], []]);
  });

  it('no upload stays if the response to every Create is lost', async () => {
    const double = await startDouble({ after: failing('initiate', Infinity) });
    await expect((await engineOn(double)).probes.output()).rejects.toThrow(/InternalError/);
    expect(openKeys(double)).toEqual([]);
  });

  describe.each(['initiate', 'part'] as const)('a stop with the request %s in flight', (held) => {
    it.each(['store', 'output', 'attributes'] as const)('the %s probe leaves no upload', async (name) => {
      const double = await startDouble();
      const { app, probes } = await engineOn(double);
      if (name !== 'store') await probes.store();
      await new Promise<void>((resolve) => {
        double.options.after = ({ kind }) => {
          if (kind !== held) return;
          double.options.after = undefined;
          resolve(app.close());
        };
        probes[name]().catch(() => undefined);
      });
      expect(openKeys(double)).toEqual([]);
    });
  });

  it.each([
    ['its abort', { before: denying('abort') }],
    ['the listing after a lost Create', { before: denying('list_uploads'), after: failing('initiate', 1) }],
  ])('a warning names each upload that stays because %s is denied', async (_what, faults) => {
    const double = await startDouble(faults);
    const { probes, warnings } = await engineOn(double);
    await probes.output();
    expect(warnings()[0]).toMatchObject({ level: 'warn', why: expect.stringMatching(/Access Denied/) });
    expect(
      warnings()
        .map(({ key }) => key)
        .sort(),
    ).toEqual(openKeys(double).sort());
  });
});

it('a data file’s lost Create is reported, and no upload of its key is aborted', async () => {
  const double = await startDouble();
  const { app, store, warnings } = await engineOn(double);
  const file = { bucket, key: 'table/part-0' };
  await store.initiate(file, {});
  expect(warnings()).toEqual([]);
  double.options.after = failing('initiate', 1);
  await store.initiate(file, {});
  await app.close();
  expect(warnings()).toMatchObject([{ ...file, why: expect.stringContaining('gc --prefix') }]);
  expect(openKeys(double)).toEqual([file.key, file.key, file.key]);
});

describe('gc after a probe was killed', () => {
  afterEach(closeAllDaemons);

  it('gc aborts the uploads of probes after an hour, and no other upload', async () => {
    const scene = await GcScene.start();
    const { staging } = scene.operator.app.context.roots.all[0]!;
    const others = ['t/.commitbridge-check-list', `t/x${probeIn('').key}`, 't/part-0'];
    for (const key of others) await scene.memory.initiate({ bucket, key }, {});
    for (const directory of [staging.key, '', 't/day=1']) await scene.memory.initiate(probeIn(directory), {});
    scene.later(hour - 1_000);
    expect((await scene.gc()).probeUploads).toBeUndefined();
    scene.later(1_000);
    const { probeUploads } = await scene.gc({ dryRun: true });
    expect([probeUploads?.length, openKeys(scene).length]).toEqual([3, 6]);
    expect(await scene.gc()).toMatchObject({ probeUploads });
    expect(openKeys(scene)).toEqual(others.sort());
  });

  it('gc of one table with an age of zero keeps the running probes elsewhere', async () => {
    const scene = await GcScene.start();
    const others = [scene.operator.app.context.roots.all[0]!.staging.key, 'table2'].map(probeIn);
    for (const probe of [...others, probeIn('table')]) await scene.memory.initiate(probe, {});
    await scene.gc({ within: table, olderThanMs: 0 });
    expect(openKeys(scene)).toEqual(others.map(({ key }) => key));
  });

  it('gc finds the uploads in a staging root on another store', async () => {
    const [files, state] = [await startDouble(), await startDouble({ buckets: ['state'] })];
    await files.memory.initiate(probeIn(''), {});
    await state.memory.initiate({ ...probeIn('jobs'), bucket: 'state' }, {});
    const root = { staging: 's3://state/jobs', stagingStore: 'state' };
    const scene = new S3Scene(files, root, storeSettings('state', state));
    expect(await scene.run('gc', '--older-than', '0s', '--yes')).toMatchObject({ code: 0, stderr: '' });
    expect([openKeys(files), openKeys(state)]).toEqual([[], []]);
  });

  it('gc fails if an abort is denied, but needs no permission to list uploads', async () => {
    const double = await startDouble({ before: denying('list_uploads') });
    await double.memory.initiate(probeIn('table'), {});
    const scene = new S3Scene(double);
    expect(await scene.run('gc', '--older-than', '0s')).toMatchObject({ code: 0 });
    double.options.before = denying('abort');
    expect(await scene.run('gc', '--older-than', '0s', '--yes')).toMatchObject({
      code: 1,
      stdout: expect.stringMatching(/could not abort the upload .*\/table\/.*Access Denied/),
    });
  });
});
