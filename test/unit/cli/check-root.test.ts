import { describe, expect, it } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { SystemClock } from '../../../src/adapters/system/clock.js';
import { SystemRandom } from '../../../src/adapters/system/random.js';
import { checkRoot } from '../../../src/cli/check/check-root.js';
import type { Finding } from '../../../src/cli/check/findings.js';
import type { CapabilityOverrides, RootConfig } from '../../../src/config/config.js';
import { storeKey } from '../../../src/core/text/advice.js';
import { msg } from '../../../src/core/text/message.js';
import { type ObjectStore, StoreError } from '../../../src/ports/object-store.js';

const root: RootConfig = {
  index: 0,
  uri: 's3a://bucket/tables',
  location: { scheme: 's3', bucket: 'bucket', key: 'tables' },
  store: 'main',
  staging: { scheme: 's3', bucket: 'bucket', key: '.commitbridge/jobs' },
  principals: undefined,
  dataPlane: 'direct',
  listing: 'never',
};

function memory(
  options: Partial<ConstructorParameters<typeof MemoryObjectStore>[0]> = {},
): MemoryObjectStore {
  return new MemoryObjectStore({ buckets: ['bucket'], ...options });
}

/** Wraps a store and replaces some of its methods. */
function altered(store: MemoryObjectStore, calls: Partial<ObjectStore>): ObjectStore {
  return new Proxy<ObjectStore>(store, {
    get(target, name) {
      const own: unknown = Reflect.get(calls, name);
      if (own !== undefined) return own;
      const value: unknown = Reflect.get(target, name);
      return typeof value === 'function' ? (value.bind(target) as unknown) : value;
    },
  });
}

async function findingsOf(
  store: ObjectStore,
  configured: CapabilityOverrides = {},
  of = root,
): Promise<Map<string, Finding>> {
  const deps = { clock: new SystemClock(), random: new SystemRandom(), configured };
  const findings = await checkRoot(of, store, deps);
  return new Map(findings.map((finding) => [finding.check, finding]));
}

describe('checkRoot', () => {
  it('`commitbridge check` reports that a store cannot hold job state if it ignores If-None-Match on PUT', async () => {
    const store = memory();
    const findings = await findingsOf(
      altered(store, { put: (object, body, _options, call) => store.put(object, body, {}, call) }),
    );
    expect(findings.get('conditional put')).toMatchObject({
      status: 'unmet',
      message:
        'roots[0].staging (s3://bucket/.commitbridge/jobs) is on store main, which ignores If-None-Match on PUT: two ' +
        'daemons could make different decisions for the same job. Put the staging root in a bucket that supports conditional PUT. It may be on ' +
        'another store (roots[0].stagingStore), or in a directory that all daemons share (roots[0].staging: file:///DIRECTORY). ' +
        'Without a configuration file, use --staging, the option staging of a job, or commitbridge.daemon.staging.',
    });
  });

  it('`commitbridge check` only warns if the store lacks an optional capability', async () => {
    const store = memory({ capabilities: { equalParts: true } });
    const ignoring = altered(store, {
      delete: (object, _options, call) => store.delete(object, {}, call),
      complete: (upload, parts, _options, call) => store.complete(upload, parts, {}, call),
    });
    const findings = await findingsOf(ignoring);
    expect(findings.get('conditional delete')).toMatchObject({
      status: 'warn',
      message:
        'the store ignores If-Match on DELETE: an object that another writer creates just before the daemon deletes its key ' +
        'may be lost. Data is at risk only if two writers use the same file name. Spark SQL gives each file a new name, ' +
        'so it needs no change. In other jobs, put a unique ID in each name.',
    });
    expect(findings.get('conditional complete')?.status).toBe('warn');
    expect(findings.get('sizes of parts')).toMatchObject({
      status: 'ok',
      message: expect.stringContaining(
        'the store requires all parts but the last to have the same size',
      ) as string,
    });
  });

  it.each([true, false])(
    '`commitbridge check` warns that a configured capability is ignored if the probe contradicts it (%s)',
    async (can) => {
      const store = memory();
      const ignoring = altered(store, { delete: (object, _options, call) => store.delete(object, {}, call) });
      const findings = await findingsOf(can ? store : ignoring, { conditionalDelete: !can });
      expect(findings.get('conditional delete')).toMatchObject({
        status: 'warn',
        message: expect.stringContaining(
          'stores.main.capabilities.conditionalDelete contradicts this result and is ignored. Remove it.',
        ) as string,
      });
    },
  );

  it('`commitbridge check` warns if the store can list multipart uploads only by exact key, not by prefix', async () => {
    const store = memory();
    const findings = await findingsOf(
      altered(store, { listUploads: () => Promise.resolve({ uploads: [] }) }),
    );
    expect(findings.get('listing of uploads')).toMatchObject({
      status: 'warn',
      message: expect.stringMatching(
        /^the store lists open uploads by exact key only: `uploads` and/,
      ) as string,
    });
  });

  it.each([
    ['', 3, 'warn', 'after 3 days: a job that runs longer loses its output. Use at least 7 days.'],
    ['tables/a/', 1, 'warn', 'aborts uploads under "tables/a/" after 1 days'],
    ['', 14, 'ok', 'after 14 days; every job must finish within that time'],
    ['elsewhere/', 1, 'ok', 'no rule aborts uploads'],
  ])(
    'for a lifecycle rule that aborts uploads under %j after %i days, `commitbridge check` reports %s',
    async (prefix, daysAfterInitiation, status, message) => {
      const findings = await findingsOf(memory({ lifecycle: [{ prefix, daysAfterInitiation }] }));
      expect(findings.get('lifecycle rule')).toMatchObject({
        status,
        message: expect.stringContaining(message) as string,
      });
    },
  );

  it.each([
    ['', 1, 'warn', 'deletes objects under "" after 1 days, including job state'],
    ['.commitbridge/', 0, 'warn', 'on a date'],
    ['tables/', 1, 'ok', 'no rule deletes job state'],
  ])(
    'for a lifecycle rule that deletes objects under %j after %i days, `commitbridge check` reports %s',
    async (...rule) => {
      const [prefix, expirationDays, status, message] = rule;
      const findings = await findingsOf(memory({ lifecycle: [{ prefix, expirationDays }] }));
      expect(findings.get('expiration rule')).toMatchObject({
        status,
        message: expect.stringContaining(message) as string,
      });
    },
  );

  it.each([
    ['tables/state', 'warn', 'Give roots[0].staging a name that begins with a dot.'],
    ['tables/_state/jobs', 'ok', 'table readers do not see the staging root'],
    ['state', 'ok', 'table readers do not see the staging root'],
  ])(
    '`commitbridge check` warns only if table readers would see the staging directory (path %s: %s)',
    async (key, status, message) => {
      const staging = { ...root.staging, key };
      const findings = await findingsOf(memory(), {}, { ...root, staging });
      expect(findings.get('place of staging')).toMatchObject({
        status,
        message: expect.stringContaining(message) as string,
      });
    },
  );

  it('`commitbridge check` lists the test objects that it could not delete, and reports the cause only once', async () => {
    const store = memory();
    const denied = ({ key }: { key: string }): Promise<never> =>
      Promise.reject(
        new StoreError('access-denied', `no s3:DeleteObject on "arn:aws:s3:::bucket/${key}"`, {
          status: 403,
        }),
      );
    const findings = await findingsOf(altered(store, { delete: denied }));
    expect(findings.get('file of a job')).toMatchObject({
      status: 'failed',
      message: 'for the same reason as "overwrite" above.',
    });
    expect(findings.get('clean-up')).toMatchObject({
      status: 'warn',
      message: expect.stringMatching(
        /could not be removed: 1 objects at s3:\/\/bucket\/tables\/\.commitbridge-check-…, \d+ objects at/,
      ) as string,
    });
  });

  it('`commitbridge check` reports the clock skew between this machine and the store', async () => {
    const ahead = memory({ clock: { nowMs: () => Date.now() + 3_600_000 } });
    expect((await findingsOf(ahead)).get('clock')).toMatchObject({
      status: 'unmet',
      message: expect.stringContaining("this machine's clock and the store's differ by 3600.") as string,
    });
  });

  it.each([
    ['access-denied', 'failed', 'rejected the credentials (boom): change stores.main.credentials', 403],
    ['no-credentials', 'failed', 'cannot obtain credentials (boom): set stores.main.credentials'],
    ['expired-credentials', 'failed', 'rejected the credentials (boom): change stores.main.credentials'],
    [
      'no-such-bucket',
      'failed',
      "bucket bucket doesn't exist: create it, or change roots[0].uri or staging.",
    ],
    ['unavailable', 'unreachable', 'check stores.main.endpoint'],
    ['throttled', 'unreachable', 'try again later'],
    ['cancelled', 'unreachable', 'did not respond in time (boom): check stores.main.endpoint'],
    ['invalid', 'failed', 'boom (invalid, store main).'],
  ] as const)(
    '`commitbridge check` stops and explains the cause if its first request fails with %s',
    async (kind, status, message, answered?: number) => {
      const answer = answered === undefined ? {} : { status: answered };
      const findings = await findingsOf(
        altered(memory(), { list: () => Promise.reject(new StoreError(kind, 'boom', answer)) }),
      );
      expect([...findings.keys()]).toEqual(['reach']);
      expect(findings.get('reach')).toMatchObject({
        status,
        message: expect.stringContaining(message) as string,
      });
    },
  );

  it('`commitbridge check` replaces the placeholder stores.NAME in error messages with the store’s name', async () => {
    const said = new StoreError('invalid', msg`gone (set ${storeKey('region')} to the region of the bucket)`);
    const findings = await findingsOf(altered(memory(), { list: () => Promise.reject(said) }));
    expect(findings.get('reach')?.message).toContain('(set stores.main.region to');
  });

  it('`commitbridge check` removes its test objects and uploads even if a check finds a problem', async () => {
    const store = memory();
    await findingsOf(altered(store, { complete: (upload, parts) => store.complete(upload, parts, {}) }));
    expect((await store.list('bucket', '', {})).objects).toEqual([]);
    expect((await store.listUploads('bucket', '', {})).uploads).toEqual([]);
  });
});
