import { writeSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Gate } from '../e2e/spark/gate.js';
import { bundleJar } from '../support/java/bundle-jar.js';
import { countTable, Stack, withoutUpkeep } from '../support/stack.js';
import { probePrefix, recordsInGroup } from '../../src/core/layout/staging-layout.js';
import { countByKind, type ObservedRequest, type RequestCounts } from '../support/observer/index.js';
import {
  runSpark,
  SparkRun,
  type SparkOptions,
  type StepResult,
  type WriteStep,
} from '../support/spark/index.js';

const files = 100;
const bucket = 'cost';

/**
 * The requests that a job may send in addition to those per file and per task. They are bounded by kind, so
 * that a new request is noticed. Raise a bound only with a reason.
 */
const constantBounds = {
  /**
   * These cover the success marker (a HEAD at setup, two at commit and a PUT), the LIST for existing keys,
   * the HEAD for a file with the destination's name at setup and at commit, the S3A requests of Spark's
   * driver, and the probe upload before a daemon's first job in a root.
   */
  data: { put: 1, head: 6, list: 3, initiate: 1, part: 1, abort: 1 },
  /**
   * PUTs: job.json, the plan, the decision, and the outcome twice. GETs: job.json, the decision and the
   * outcome, before and after each write-once record. LISTs: the task records and the ledger. One batch
   * delete removes the records. The commit queue adds three PUTs and four LISTs, one of them at setup. The
   * change record adds one PUT, and at most one LIST for expired ones. The history adds one PUT.
   */
  staging: { put: 10, get: 12, list: 10, head: 0, delete_many: 1 },
} satisfies Record<string, RequestCounts>;
/**
 * Extra requests with driver-held task records: a PUT and a GET of the claim, a second LIST of the tombstones,
 * and the ledger's reads after the job ends.
 */
const claimRequests = { put: 1, get: 3, list: 1 } as const;
/**
 * Deferred checks that find the job decided and delete its record groups. One may be waiting and another one
 * running.
 */
const deferredEndChecks = 2;
/**
 * Uploads that stay open for over half a second go into the ledger: at most two PUTs per second, plus a GET
 * for each.
 */
const ledgerRequestsPerSecond = 4;
/** How many inline files are written per read of the outcome. */
const filesPerOutcomeRead = 128;
/**
 * While the ledger has open uploads, the daemon reads the decision this often to see whether the job has
 * ended.
 */
const secondsPerDecisionRead = 10;
/** A commit renews its queue entry this often. */
const renewalMs = 5_000;
/** A small append that publishes for longer than this signs and announces its marker a second time. */
const earlyMarkerMs = 2_000;

describe(`requests for ${files} small Parquet files in ${files} tasks`, () => {
  let stack: Stack;
  let spark: SparkRun;
  beforeAll(async () => {
    stack = await Stack.start(bucket, 's3proxy', withoutUpkeep);
    spark = await SparkRun.start({ ...application(stack, stack.sparkConf), steps: [], follow: true });
  });
  afterAll(async () => {
    await spark.finishSteps();
    await stack.stop();
  });

  const inline = 'commitbridge.inline-limit';
  const protocol = {
    'spark.sql.sources.commitProtocolClass': 'io.commitbridge.spark.BridgeCommitProtocol',
  };
  const driverHeld = { ...protocol, 'commitbridge.task-records': 'driver' };
  const uploads = { initiate: files, part: files, complete: files };
  const inlineReads = files / filesPerOutcomeRead;
  it.each<[name: string, perFile: RequestCounts, outcomeReads: number, conf: Record<string, string>]>([
    ['3 per file, 2 per task', uploads, 0, { [inline]: '0' }],
    ['1 per inline file, 2 per task', { put: files }, inlineReads, {}],
    [
      '1 per inline file, 1 per task with the commit protocol',
      { put: files },
      inlineReads,
      { ...protocol, 'commitbridge.task-records': 'client' },
    ],
    ['3 per file, 0 per task with the driver', uploads, 0, { ...driverHeld, [inline]: '0' }],
    ['1 per inline file, 0 per task with the driver', { put: files }, inlineReads, driverHeld],
    // This case runs last, because its deferred check may come after the job and would be counted for the
    // next case.
    ['3 per file, at most 1 per task in groups', uploads, 0, { ...protocol, [inline]: '0' }],
  ])(
    'the store requests of a job are %s, plus a constant number',
    async (name, perFile, outcomeReads, conf) => {
      const isGrouped = name.includes('in groups');
      const isDriverHeld = isGrouped || name.includes('with the driver');
      const isNamed = name.includes('with the commit protocol');
      const path = name.replaceAll(/[ ,]+/g, '-');
      const { requests, seconds } = await writeSmallFiles(stack, path, (step) =>
        spark.step({ ...step, conf }),
      );
      const groups = requests.filter(({ key }) => recordsInGroup(key) > 0);
      // Each record is written in exactly one group PUT, and is never read back.
      expect(groups.reduce((sum, { key }) => sum + recordsInGroup(key), 0)).toBe(isGrouped ? files : 0);
      const ledger = requests.filter(({ key, prefix }) => (prefix ?? key).includes('/opened/'));
      const others = requests.filter((request) => !ledger.includes(request));
      const data = countByKind(others.filter(({ who }) => who === 'data'));
      const staging = countByKind(others.filter(({ who }) => who === 'staging'));

      // Per task: a PUT of the record, and a GET to check whether the job has ended. The commit protocol defers
      // that GET.
      const perTask: RequestCounts = isDriverHeld
        ? {}
        : isNamed
          ? { put: files }
          : { put: files, get: files };
      const constant = { data: minus(data, perFile), staging: minus(staging, perTask) };
      print(name);
      print(
        countTable({
          'data, all': data,
          'data, constant': constant.data,
          'state, all': staging,
          'state, constant': constant.staging,
          'state, ledger': countByKind(ledger),
        }),
      );
      const total = [constant.data, constant.staging].flatMap((counts) => Object.values(counts));
      const sum = total.reduce((a, b) => a + b, 0);
      print(countTable(stateByRecord(others)));
      print(`constant: ${sum} requests, and ${ledger.length} ledger requests in ${seconds.toFixed(0)} s`);
      print(`requests per file: ${(requests.length / files).toFixed(2)}`);

      for (const count of Object.values(constant.data)) expect(count).toBeGreaterThan(0);
      expect(exceeding(constant.data, constantBounds.data)).toEqual({});
      // The decision is read after each ledger segment, periodically, and by the deferred checks of the commit protocol.
      const segments = ledger.filter(({ kind }) => kind === 'put').length - groups.length;
      const deferredChecksPerSecond = isNamed ? 2 : isGrouped ? 1 : 0;
      const flushes = segments + (deferredChecksPerSecond + 1 / secondsPerDecisionRead) * (seconds + 2);
      const queuedAt = others
        .filter(({ kind, key }) => kind === 'put' && key.includes('/.queue/'))
        .map(({ at }) => at);
      const queuedMs = Math.max(...queuedAt) - Math.min(...queuedAt);
      const renewals = Math.round(queuedMs / renewalMs) + Number(queuedMs > earlyMarkerMs);
      const claims = isDriverHeld ? claimRequests : { put: 0, get: 0, list: 0 };
      const get = constantBounds.staging.get + Math.ceil(flushes) + Math.ceil(outcomeReads) + claims.get;
      const put = constantBounds.staging.put + claims.put + renewals;
      const list = constantBounds.staging.list + claims.list;
      const deletions = constantBounds.staging.delete_many + (isGrouped ? deferredEndChecks : 0);
      expect(
        exceeding(constant.staging, { ...constantBounds.staging, get, put, list, delete_many: deletions }),
      ).toEqual({});
      expect(ledger.length - groups.length).toBeLessThanOrEqual(ledgerRequestsPerSecond * (seconds + 2));
      expect(await stack.records()).toEqual([]);
      expect(await stack.reader.listUploads()).toEqual([]);
    },
  );

  it('tasks with larger files do not wait for their records, and late records are deleted', async () => {
    const [path, tasks] = ['warehouse/deferred', 3];
    const since = stack.observer.lastSeq;
    const records = new Gate(stack.observer, { kind: 'put', key: /-tasks-/ });
    const size = { rows: tasks, tasks, value_bytes: 65_536 };
    const result = await spark.step({
      do: 'write',
      path: `s3a://${bucket}/${path}`,
      format: 'parquet',
      ...size,
      conf: protocol,
    });
    expect(result, result.error).toMatchObject({ ok: true });
    const held = () => [...new Set(records.held.map(({ key }) => key))].map(recordsInGroup);
    await expect.poll(() => held().reduce((sum, count) => sum + count, 0)).toBe(tasks);
    records.open();
    await records.settled();
    expect(stack.observer.counts({ key: /\.parquet$/ }, since)).toEqual({
      initiate: tasks,
      part: tasks,
      complete: tasks,
    });
    // The ledger's timer may also list each upload once.
    const segments = stack.observer.select({ kind: 'put', key: /\/opened\/\w+-\d+$/ }, since);
    expect(segments.length).toBeLessThanOrEqual(2 * tasks);
    await expect.poll(() => stack.records()).toEqual([]);
    expect(await stack.reader.parquetRows(path)).toEqual({ files: tasks, rows: tasks });
    expect(await stack.reader.listUploads()).toEqual([]);
  });

  it.each(['1', '2'])(
    'FileOutputCommitter v%s, for comparison, sends more than 10 requests per file',
    async (algorithm) => {
      const conf = { 'spark.hadoop.mapreduce.fileoutputcommitter.algorithm.version': algorithm };
      const { requests, seconds } = await writeSmallFiles(
        stack,
        `file-output-committer-v${algorithm}`,
        async (step) => (await runSpark({ ...application(stack, conf), steps: [step] })).steps[0],
      );
      print(countTable({ [`FileOutputCommitter v${algorithm}`]: countByKind(requests) }));
      print(`requests per file: ${(requests.length / files).toFixed(2)}, in ${seconds.toFixed(0)} s`);
      expect(requests.length).toBeGreaterThan(10 * files);
    },
  );
});

function application(stack: Stack, conf: Record<string, string>): Omit<SparkOptions, 'steps'> {
  return { ...stack.sparkStore, master: 'local[8]', bundleJar, conf };
}

/** Writes one file per task. Returns all requests until cleanup has finished, and the job's duration. */
async function writeSmallFiles(
  stack: Stack,
  name: string,
  run: (step: WriteStep) => Promise<StepResult | undefined>,
): Promise<{ requests: ObservedRequest[]; seconds: number }> {
  const path = `warehouse/${name}`;
  const since = stack.observer.lastSeq;
  const result = await run({
    do: 'write',
    path: `s3a://${bucket}/${path}`,
    format: 'parquet',
    rows: 10 * files,
    tasks: files,
  });
  expect(result, result?.error).toMatchObject({ ok: true });
  await stack.cleanedUp();
  const written = await stack.reader.parquetRows(path);
  expect(written).toEqual({ files, rows: 10 * files });
  // On a busy machine the store probe does not finish during startup and runs again with the first job, so
  // ignore it.
  const isProbe = ({ who, key, prefix }: ObservedRequest): boolean =>
    who === 'staging' && (prefix ?? key).includes(`/${probePrefix}`);
  const requests = stack.observer.select({}, since).filter((request) => !isProbe(request));
  return { requests, seconds: result?.seconds ?? 0 };
}

/** Counts the requests to the staging root by the kind of record that they read or write. */
function stateByRecord(requests: ObservedRequest[]): Record<string, RequestCounts> {
  const byRecord = new Map<string, ObservedRequest[]>();
  for (const request of requests.filter(({ who }) => who === 'staging')) {
    const path = request.prefix ?? request.key;
    const record =
      request.kind === 'list'
        ? 'listings'
        : (/\/(job|plan|decision|outcome|tasks)\b/.exec(path)?.[1] ?? 'several keys');
    byRecord.set(record, [...(byRecord.get(record) ?? []), request]);
  }
  return Object.fromEntries([...byRecord].sort().map(([record, list]) => [`  ${record}`, countByKind(list)]));
}

function minus(counts: RequestCounts, expected: RequestCounts): RequestCounts {
  const kinds = Object.keys({ ...counts, ...expected }) as (keyof RequestCounts)[];
  return Object.fromEntries(
    kinds
      .map((kind) => [kind, (counts[kind] ?? 0) - (expected[kind] ?? 0)] as const)
      .filter(([, count]) => count !== 0),
  );
}

/** Returns the request kinds that exceed their bound. A kind without a bound has a bound of 0. */
function exceeding(counts: RequestCounts, bounds: RequestCounts): Record<string, string> {
  const kinds = Object.keys(counts) as (keyof RequestCounts)[];
  return Object.fromEntries(
    kinds
      .filter((kind) => (counts[kind] ?? 0) > (bounds[kind] ?? 0))
      .map((kind) => [kind, `${counts[kind] ?? 0} instead of at most ${bounds[kind] ?? 0}`]),
  );
}

/** Writes directly to stderr, because Vitest would print a heading above each console line. */
function print(text: string): void {
  writeSync(2, `${text}\n`);
}
