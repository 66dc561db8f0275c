import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { guarantees, weaknesses, type Weakness } from '../../../src/core/guarantees.js';
import { runInProcess } from '../../support/daemon/command.js';
import { bucket } from '../../support/memory-daemon/index.js';
import { prefixPolicy, Refusal, type S3Double, type S3DoubleOptions } from '../../support/s3-double/index.js';
import { S3Scene, startDouble, storeSettings } from '../s3-scene.js';

const home = realpathSync(mkdtempSync(join(tmpdir(), 'commitbridge-causes-')));
afterAll(() => rmSync(home, { recursive: true }));
const newDirectory = (): string => mkdtempSync(join(home, 'd'));

type Run = ReturnType<typeof runInProcess>;

async function check(
  options: Partial<S3DoubleOptions> = {},
  root: Record<string, string> = {},
  flags: string[] = [],
  prepare?: (double: S3Double) => unknown,
): Run {
  const double = await startDouble(options);
  await prepare?.(double);
  return new S3Scene(double, root).run('check', '--json', ...flags);
}

const checkWith = (setting: string): Run => check({}, {}, ['--set', setting]);

function checkDisk(fsync: boolean): Run {
  const top = newDirectory();
  return runInProcess(['check', '--json'], {
    COMMITBRIDGE_STORES_MAIN_TYPE: 'file',
    COMMITBRIDGE_STORES_MAIN_FSYNC: String(fsync),
    COMMITBRIDGE_ROOTS: JSON.stringify([{ uri: `file://${top}`, store: 'main' }]),
  });
}

async function checkSplit(ofState: Partial<S3DoubleOptions>): Run {
  const root = { staging: `s3a://${bucket}/state`, stagingStore: 'state' };
  const settings = storeSettings('state', await startDouble(ofState));
  return new S3Scene(await startDouble(), root, settings).run('check', '--json');
}

function checkRule(action: string): Run {
  const rule = `<Rule><Filter><Prefix></Prefix></Filter><Status>Enabled</Status>${action}</Rule>`;
  return check({}, {}, [], (double) =>
    double.setLifecycle(bucket, `<LifecycleConfiguration>${rule}</LifecycleConfiguration>`),
  );
}

/** Returns the guarantees for which each cause is named. */
async function causesIn(run: Run): Promise<Record<string, string>> {
  const { code, stdout } = await run;
  expect(code, stdout).toBe(0);
  const named: Record<string, string[]> = {};
  const lines = stdout.trim().split('\n');
  for (const line of lines) {
    const { check: id, message, weakenedBy, notTested = [] } = JSON.parse(line) as Line;
    if (weakenedBy === undefined) continue;
    const verdict = weakenedBy.length > 0 ? 'weaker' : notTested.length > 0 ? 'unknown' : 'holds';
    expect(message.split(' ')[0]).toBe(verdict);
    for (const cause of [...weakenedBy, ...notTested.map((what) => `not tested: ${what}`)])
      (named[cause] ??= []).push(id);
  }
  expect(stdout.match(/"check":"G\d"/g)).toHaveLength(guarantees.length);
  expect(lines.at(-1)!.includes('guarantees.md')).toBe(Object.keys(named).length > 0);
  return Object.fromEntries(Object.entries(named).map(([cause, ids]) => [cause, ids.join(' ')]));
}

interface Line {
  check: string;
  message: string;
  weakenedBy?: string[];
  notTested?: string[];
}

const elsewhere = { staging: 's3a://state/jobs' };
const onDisks = ['disk', 'conditionalOverwrite', 'conditionalDelete'] as const;

/** A root for each cause, and the other causes that such a root has. */
const roots: Record<Weakness, [() => Run, ...Weakness[]]> = {
  noPresign: [() => checkWith('stores.main.capabilities.presign=false')],
  noExpiry: [
    () =>
      check({}, {}, [], ({ keys, accessKey, secretKey }) =>
        keys.set(accessKey, { secretKey, takesExpiredUrls: true }),
      ),
  ],
  disk: [() => checkDisk(true), ...onDisks],
  conditionalPut: [
    () => {
      // Like a versioned bucket of OSS.
      const before: S3DoubleOptions['before'] = (call) =>
        call.bucket === bucket &&
        call.kind === 'put' &&
        Reflect.deleteProperty(call.headers, 'if-none-match');
      return check({ buckets: [bucket, 'state'], before }, elsewhere);
    },
  ],
  conditionalComplete: [() => check({ quirks: ['ignores-condition-of-complete'] })],
  conditionalOverwrite: [() => check({ quirks: ['ignores-if-match-on-put'] })],
  conditionalDelete: [() => check({ oddities: ['ignores-if-match-on-delete'] })],
  stateLacksConditions: [() => checkSplit({ oddities: ['ignores-if-match-on-delete'] })],
  noMetadata: [() => check({ quirks: ['drops-metadata'] })],
  retention: [
    () => {
      const completed = new Set<string>();
      const before: S3DoubleOptions['before'] = (call) => {
        if (call.bucket !== bucket || call.kind !== 'complete') return;
        if (completed.has(call.key)) throw new Refusal(403, 'RetentionPolicyNotMet');
        completed.add(call.key);
      };
      return check({ buckets: [bucket, 'state'], before }, elsewhere);
    },
  ],
  stateOnDisk: [() => check({}, { staging: `file://${newDirectory()}` }), 'stateLacksConditions'],
  noFsync: [() => checkDisk(false), ...onDisks],
  stateExpires: [() => checkRule('<Expiration><Days>30</Days></Expiration>')],
  splitClocks: [() => checkSplit({ quirks: ['clock-ahead'] })],
  otherStaging: [
    () =>
      check({}, { staging: `s3a://${bucket}/.state` }, [], ({ memory }) =>
        memory.put({ bucket, key: '.commitbridge/jobs/other/0/job.json' }, Buffer.from('{}'), {}),
      ),
  ],
  noRecovery: [() => checkWith('recovery.enabled=false')],
  lateRecovery: [() => checkWith('recovery.after=1d')],
};

describe('`check`', () => {
  it.each(Object.keys(roots) as Weakness[])('names the cause %s, and no unrelated one', async (name) => {
    const [run, ...others] = roots[name];
    const named = Object.entries(await causesIn(run())).filter(([cause]) => cause !== 'not tested: jobs');
    const expected = [name, ...others].map((each) => [
      weaknesses[each].cause,
      guarantees.flatMap(({ id, weakenedBy }) => (weakenedBy.includes(each) ? id : [])).join(' '),
    ]);
    expect(Object.fromEntries(named)).toEqual(Object.fromEntries(expected));
  });

  it.each<[string, () => Run]>([
    ['a bucket with a second one for job state', () => check({ buckets: [bucket, 'state'] }, elsewhere)],
    ['a bucket with a second store for job state', () => checkSplit({})],
    [
      'rules that archive objects after a year, and delete them after seven',
      () =>
        checkRule(
          '<Transition><Days>365</Days><StorageClass>GLACIER</StorageClass></Transition><Expiration><Days>2555</Days></Expiration>',
        ),
    ],
  ])('names no cause for %s', async (_name, run) => {
    expect(await causesIn(run())).toEqual({});
  });

  it('does not claim what the rights on one prefix hide from it', async () => {
    const root = { uri: `s3a://${bucket}/team/`, staging: 'auto' };
    expect(await causesIn(check({ policy: prefixPolicy(bucket, 'team/') }, root))).toEqual({
      'not tested: lifecycle rules': 'G3 G7 G8',
      'not tested: other staging roots': 'G5 G6 G7 G8 G9',
    });
  });

  it('does not claim that URLs expire if that test fails', async () => {
    const before: S3DoubleOptions['before'] = ({ kind, query }) => {
      if (kind === 'delete' && query.get('X-Amz-Expires') === '1') throw new Refusal(400, 'InvalidRequest');
    };
    const run = check({ before }, {}, [], ({ keys, accessKey, secretKey }) =>
      keys.set(accessKey, { secretKey, takesExpiredUrls: true }),
    );
    expect(await causesIn(run)).toEqual({ 'not tested: the expiry of URLs': 'G4 G6' });
  });

  it('claims no guarantee if it could run no job', async () => {
    const causes = await causesIn(
      check({ oddities: ['archives'] }, {}, ['--set', 'stores.main.storageClass=GLACIER']),
    );
    expect(causes).toEqual({ 'not tested: jobs': guarantees.map(({ id }) => id).join(' ') });
  });
});
