import { Metadata } from '@grpc/grpc-js';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { putByFetch } from '../../conformance/put-by-fetch.js';
import { DaemonClient, TestJob } from '../../support/memory-daemon/index.js';
import { StoreReader } from '../../support/observer/index.js';
import { startVersityGw, type S3Server } from '../../support/servers/index.js';
import { TestClient } from './client.js';
import { Sandbox, type Yaml } from './daemon.js';
import { OtlpDouble } from './otlp-double.js';

const bucket = 'lake';
let server: S3Server | undefined;
let sandbox: Sandbox;
let collector: OtlpDouble;
beforeEach(async () => {
  sandbox = await Sandbox.make();
  collector = await OtlpDouble.start();
});
afterEach(async () => {
  collector.stop();
  await sandbox.close();
  await server?.stop();
  server = undefined;
});

async function startStore(): Promise<Yaml> {
  server = await startVersityGw();
  const reader = new StoreReader(server, bucket);
  await reader.createBucket();
  reader.close();
  const { endpoint, region, accessKey: accessKeyId, secretKey: secretAccessKey } = server;
  return {
    stores: { main: { type: 's3', endpoint, region, credentials: { accessKeyId, secretAccessKey } } },
    roots: [{ uri: `s3a://${bucket}/tables`, store: 'main' }],
  };
}

it('the daemon exports a trace span for each RPC of a job, with its store requests as child spans', async () => {
  sandbox.env = { OTEL_EXPORTER_OTLP_ENDPOINT: collector.endpoint, OTEL_RESOURCE_ATTRIBUTES: 'team=lake' };
  const daemon = await sandbox.serve(await startStore());
  const client = new DaemonClient(daemon.tcp);
  const job = new TestJob(client, new MemoryObjectStore({ buckets: [] }), {
    destination: `s3a://${bucket}/tables/t`,
    sendPart: async ({ url, headers }, body) => {
      const { etag = '' } = await putByFetch(url, headers, body);
      return { etag };
    },
  });
  await job.setup({}, { description: 'nightly (alice)' });
  // Send several candidate tokens, as real tasks do if they cannot tell which token the driver used.
  const tasks = job.through(client, { tokens: ['another-name', job.token] });
  const attempt = tasks.attempt(0);
  await attempt.write('part-0', 'rows');
  await attempt.commit();
  await job.commit();
  await expect(tasks.attempt(1).commit()).rejects.toThrow();
  client.close();

  const info = new TestClient(daemon.tcp);
  const metadata = new Metadata();
  const [traceId, parent] = ['0af7651916cd43dd8448eb211c80319c', 'b7ad6b7169203331'];
  metadata.set('traceparent', `00-${traceId}-${parent}-01`);
  expect((await info.serverInfo(metadata)).error).toBeUndefined();
  info.close();
  expect(await daemon.stop()).toBe(0);

  const calls = collector.spans.filter(({ name }) => !name.startsWith('store '));
  const services = { Job: 'commitbridge.v1.JobService', Upload: 'commitbridge.v1.UploadService' };
  expect(calls.map(({ name }) => name)).toEqual([
    `${services.Job}/SetupJob`,
    `${services.Upload}/OpenFile`,
    `${services.Upload}/SignParts`,
    `${services.Job}/CommitTask`,
    `${services.Job}/CommitJob`,
    `${services.Job}/CommitTask`,
    'commitbridge.v1.AdminService/GetServerInfo',
  ]);
  expect(calls[0]?.attributes['commitbridge.job.description']).toBe('nightly (alice)');
  const ofJob = calls.slice(0, 6);
  expect(ofJob.map(({ attributes }) => attributes['commitbridge.job.token'])).toEqual(
    ofJob.map(() => job.token),
  );
  expect(ofJob.map(({ attributes }) => attributes['rpc.response.status_code'])).toEqual([
    'OK',
    'OK',
    'OK',
    'OK',
    'OK',
    'FAILED_PRECONDITION',
  ]);
  expect(calls[0]?.resource).toMatchObject({ 'service.name': 'commitbridge', team: 'lake' });
  expect(calls.at(-1)).toMatchObject({ traceId, parentSpanId: parent });

  const requestsOf = (call: number): string[] =>
    collector.spans
      .filter(({ parentSpanId }) => parentSpanId === calls[call]?.spanId)
      .map(({ name, attributes }) => `${name} ${attributes['commitbridge.store.key'] ?? ''}`);
  expect(requestsOf(1)).toContain('store initiate tables/t/part-0');
  expect(requestsOf(3)).toContain(`store put .commitbridge/jobs/${job.token}/0/tasks/m-000000/0`);
  expect(requestsOf(4)).toContain('store complete tables/t/part-0');
});

it('a call with a streamed response gets a span with its status', async () => {
  sandbox.env = { OTEL_EXPORTER_OTLP_ENDPOINT: collector.grpcEndpoint, OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc' };
  const daemon = await sandbox.serve();
  const client = new DaemonClient(daemon.tcp);
  await client.listCommittedFiles({ directories: ['gs://other/t'], skipUnserved: true });
  await expect(client.listCommittedFiles({})).rejects.toMatchObject({ reason: 'INVALID_FIELD' });
  client.close();
  expect(await daemon.stop()).toBe(0);
  const calls = collector.spans.filter(({ name }) => name.endsWith('/ListCommittedFiles'));
  expect(calls.map(({ attributes }) => attributes['rpc.response.status_code'])).toEqual([
    'OK',
    'INVALID_ARGUMENT',
  ]);
});

it('the daemon exports spans over OTLP/gRPC', async () => {
  sandbox.env = {
    OTEL_EXPORTER_OTLP_ENDPOINT: collector.grpcEndpoint,
    OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc',
  };
  const daemon = await sandbox.serve();
  const client = new TestClient(daemon.tcp);
  expect((await client.serverInfo()).error).toBeUndefined();
  client.close();
  expect(await daemon.stop()).toBe(0);
  expect(collector.spans.map(({ name }) => name)).toContain('commitbridge.v1.AdminService/GetServerInfo');
});

it.each([
  ['no OTLP endpoint is set', {}],
  ['OTEL_SDK_DISABLED=true', { OTEL_SDK_DISABLED: 'true' }],
  ['OTEL_TRACES_EXPORTER=none', { OTEL_TRACES_EXPORTER: 'none' }],
])('the daemon exports no spans if %s', async (_why, env) => {
  const named = { OTEL_EXPORTER_OTLP_ENDPOINT: collector.endpoint };
  sandbox.env = Object.keys(env).length === 0 ? {} : { ...named, ...env };
  const daemon = await sandbox.serve();
  const client = new TestClient(daemon.tcp);
  expect((await client.serverInfo()).error).toBeUndefined();
  client.close();
  expect(await daemon.stop()).toBe(0);
  expect(collector.spans).toEqual([]);
});
