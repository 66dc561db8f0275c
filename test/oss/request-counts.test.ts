import { writeSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { loadConfig } from '../../src/config/load.js';
import { createServices } from '../../src/rpc/services.js';
import { buildApp } from '../../src/wiring/build-app.js';
import { directChannel } from '../support/memory-daemon/direct-channel.js';
import { DaemonClient, type wire } from '../support/memory-daemon/index.js';
import type { RequestCounts } from '../support/observer/index.js';
import { RecordingLogger } from '../support/recording-logger.js';
import { unmeasured } from '../support/silent.js';
import { countTable, Stack, type StackStore } from '../support/stack.js';

const bucket = 'counts';
const stores = ['s3proxy', 'oss'] as const satisfies readonly StackStore[];
const tasks = 4;
const filesPerTask = 3;
const files = tasks * filesPerTask;

/** The requests of one job, split into those for output files and those for the staging root. */
type Counts = Record<'data' | 'staging', RequestCounts>;

/**
 * The extra requests that replace the conditions that OSS lacks. There is one GET of the outcome before `published` is
 * overwritten with `done`, and one GET per 128 deletions. There is one HEAD per deleted object, including the old
 * success marker.
 */
interface ExtraRequests {
  readonly head: number;
  readonly get: number;
}

/**
 * Replaces a stack's daemon with an engine whose time stands still. The timers of the ledger and the commit queue would
 * otherwise add requests whose number depends on the machine's speed.
 */
async function startWithoutTimers(store: StackStore) {
  const stack = await Stack.start(bucket, store);
  await stack.daemon.end();
  const { config } = loadConfig({ file: stack.daemon.configFile, env: {} });
  const app = await buildApp({ config, logger: new RecordingLogger(), metrics: unmeasured });
  const after = app.clock.after.bind(app.clock);
  const { ledgerIntervalMs } = app.engine.options;
  app.clock.after = (ms, run) => (ms < ledgerIntervalMs ? after(ms, run) : () => undefined);
  app.clock.monotonicMs = () => 0;
  return { stack, app, client: new DaemonClient('', { channel: directChannel(createServices(app.engine)) }) };
}

describe('request counts of the same job on S3 (s3proxy) and on the fake OSS server', () => {
  const stacks = new Map<StackStore, Awaited<ReturnType<typeof startWithoutTimers>>>();
  beforeAll(async () => {
    for (const store of stores) stacks.set(store, await startWithoutTimers(store));
    for (const { stack, client } of stacks.values()) {
      // An engine's first job also probes the store, so it is not compared.
      const destination = `${stack.uri}/warm-up`;
      await runJob(client, { token: 'warm-up', destination, keys: 'a', options: {}, inline: false });
      await stack.cleanedUp();
    }
  });
  afterAll(async () => {
    for (const { stack, app } of stacks.values()) {
      await app.close();
      await stack.stop();
    }
  });

  let runs = 0;

  async function onEach(
    name: string,
    options: wire.JobOptions,
    inline: boolean,
  ): Promise<Record<'s3proxy' | 'oss', Counts>> {
    const counts: Partial<Record<StackStore, Counts>> = {};
    const destination = `table-${++runs}`;
    for (const [store, { stack, client }] of stacks) {
      const job = { destination: `${stack.uri}/${destination}`, options: {}, inline: false };
      if (name !== 'append') {
        await runJob(client, { ...job, token: `${destination}-before`, keys: 'append' });
        await stack.cleanedUp();
      }
      const since = stack.observer.lastSeq;
      const keys = name === 'overwrite' ? 'append' : name;
      await runJob(client, { ...job, token: destination, keys, options, inline });
      await stack.cleanedUp();
      const { data = {}, staging = {} } = stack.observer.countsByWho(since);
      counts[store] = { data, staging };
    }
    const { s3proxy, oss } = counts as Record<'s3proxy' | 'oss', Counts>;
    const table = countTable({
      [`${name}, data, S3`]: s3proxy.data,
      [`${name}, data, OSS`]: oss.data,
      [`${name}, state, S3`]: s3proxy.staging,
      [`${name}, state, OSS`]: oss.staging,
    });
    writeSync(2, `\n${table}\n`);
    return { s3proxy, oss };
  }

  it.each<[name: string, more: ExtraRequests, options: wire.JobOptions, inline: boolean]>([
    ['append', { head: 0, get: 1 }, {}, false],
    ['overwrite', { head: 0, get: 1 }, {}, false],
    ['replace', { head: files, get: 1 }, { conflictMode: 'CONFLICT_MODE_REPLACE' }, false],
    ['inline', { head: 0, get: 1 }, {}, true],
  ])(
    '%s job: OSS needs the same requests as S3, plus these extra requests: %o',
    async (token, more, options, inline) => {
      const { s3proxy, oss } = await onEach(token, options, inline);
      const { data, staging } = s3proxy;
      // Only a store with conditional deletes tests an append's permission on the old marker itself.
      const deletes = ['overwrite', 'inline'].includes(token) ? { delete: (data.delete ?? 0) - 1 } : {};
      expect(oss).toEqual({
        data: { ...data, ...deletes, ...(more.head === 0 ? {} : { head: (data.head ?? 0) + more.head }) },
        staging: { ...staging, get: (staging.get ?? 0) + more.get },
      });
      if (!inline) expect(oss.data).toMatchObject({ initiate: files, part: files, complete: files });
    },
  );
});

async function runJob(
  client: DaemonClient,
  {
    token,
    destination,
    keys,
    options,
    inline,
  }: { token: string; destination: string; keys: string; options: wire.JobOptions; inline: boolean },
): Promise<void> {
  const job: wire.JobRef = { tokens: [token], jobAttempt: 0, destination };
  await client.setupJob({ job, setupId: token, options, protocolVersion: 1 });
  for (let task = 0; task < tasks; task++) {
    const attempt = { task: `m-00000${task}`, attemptNumber: 0, attemptId: `attempt_${token}_${task}_0` };
    const closed: wire.ClosedFile[] = [];
    for (let file = 0; file < filesPerTask; file++) {
      const uri = `${destination}/${keys}-${task}-${file}`;
      const body = Buffer.from(`${token} ${task} ${file}`);
      closed.push(
        inline ? { inline: { uri, content: body } } : await upload(client, { job, attempt, uri, body }),
      );
    }
    await client.commitTask({ job, attempt, fileCount: closed.length }, closed);
  }
  await client.commitJob({ job });
}

async function upload(
  client: DaemonClient,
  { job, attempt, uri, body }: { job: wire.JobRef; attempt: wire.TaskAttemptRef; uri: string; body: Buffer },
): Promise<wire.ClosedFile> {
  const { file: pending, signedParts } = await client.openFile({ job, attempt, uri, partsToSign: 1 });
  const [signed] = signedParts;
  const headers = { ...signed?.headers };
  const answer = await fetch(signed?.url ?? '', { method: 'PUT', body, headers });
  expect(answer.status).toBe(200);
  const etag = answer.headers.get('etag') ?? '';
  return { pending, parts: [{ partNumber: 1, etag, sizeBytes: body.length }] };
}
