import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { parse } from 'yaml';
import { loadConfig } from '../../src/config/load.js';
import { Disk } from '../node/lakes.js';
import { startApiServer, type ApiServer } from './api-server.js';

const disk = new Disk();
let cluster: ApiServer;

/** Pod Security only warns about a Deployment, so a warning counts as a failure. */
async function succeed(program: string, ...args: string[]): Promise<string> {
  const result = await cluster.run(program, ...args);
  expect(result).toMatchObject({ code: 0, stderr: '' });
  return result.stdout;
}

const fileWith = (text: string) => join(disk.directoryWith({ 'file.yaml': text }), 'file.yaml');
const manifest = (name: string): unknown => parse(readFileSync(`deploy/kubernetes/${name}.yaml`, 'utf8'));
const get = (object: string, path: string) => succeed('kubectl', 'get', object, '-o', `jsonpath={${path}}`);

function createPod(spec: unknown) {
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { generateName: 'pod-' }, spec };
  return cluster.run('kubectl', 'create', '-f', fileWith(JSON.stringify(pod)));
}

const admitted = { code: 0, stderr: '' };

beforeAll(async () => {
  cluster = await startApiServer(disk.home);
  await succeed('kubectl', 'create', 'namespace', 'jobs');
  const labels = ['enforce', 'warn'].map((mode) => `pod-security.kubernetes.io/${mode}=restricted`);
  await succeed('kubectl', 'label', 'namespace', 'jobs', ...labels);
  await succeed('kubectl', 'create', 'serviceaccount', 'default');
});
afterAll(() => cluster.stop());

it('the namespace rejects a pod without a security context', async () => {
  const { stderr } = await createPod({ containers: [{ name: 'a', image: 'a' }] });
  expect(stderr).toContain('violates PodSecurity "restricted');
});

it('the Helm chart installs with a role, an admitted pod and a valid configuration', async () => {
  const annotations = { 'eks.amazonaws.com/role-arn': 'arn:aws:iam::123456789012:role/commitbridge' };
  const config = { roots: [{ uri: 's3://lake/', store: 'main' }] };
  const values = fileWith(
    JSON.stringify({ config, serviceAccount: { annotations }, environmentSecret: 'keys' }),
  );
  await succeed('helm', 'install', 'shared', 'deploy/helm/commitbridge', '--values', values);

  expect(JSON.parse(await get('serviceaccount/shared', '.metadata.annotations'))).toMatchObject(annotations);
  expect(await createPod(JSON.parse(await get('deployment/shared', '.spec.template.spec')))).toMatchObject(
    admitted,
  );
  expect(
    loadConfig({ file: fileWith(await get('configmap/shared', '.data.config\\.yaml')) }).config,
  ).toMatchObject({
    roots: config.roots,
    auth: { tokensFile: '/etc/commitbridge/tokens/tokens' },
  });
});

it('the Helm chart refuses to install without roots', async () => {
  const { stderr } = await cluster.run('helm', 'install', 'empty', 'deploy/helm/commitbridge');
  expect(stderr).toContain('config.roots is empty');
});

it('the manifest for shared daemons is accepted without a warning', async () => {
  expect(await succeed('kubectl', 'apply', '-f', 'deploy/kubernetes/shared-daemon.yaml')).toContain(
    'deployment.apps/commitbridge created',
  );
});

it('the sidecar of the pod template is admitted next to a restricted Spark container', async () => {
  const { spec } = manifest('executor-pod-template') as { spec: object };
  const securityContext = {
    runAsNonRoot: true,
    allowPrivilegeEscalation: false,
    capabilities: { drop: ['ALL'] },
    seccompProfile: { type: 'RuntimeDefault' },
  };
  expect(
    await createPod({ ...spec, containers: [{ name: 'spark', image: 'spark', securityContext }] }),
  ).toMatchObject(admitted);
});

it.each(['driver', 'executor'])('the %s pod of the SparkApplication is admitted', async (role) => {
  const application = manifest('spark-application') as {
    spec: Record<string, { template: { spec: { containers: object[] } } }>;
  };
  const { spec } = application.spec[role]!.template;
  const containers = spec.containers.map((container) => ({ ...container, image: 'spark' }));
  expect(await createPod({ ...spec, containers })).toMatchObject(admitted);
});
