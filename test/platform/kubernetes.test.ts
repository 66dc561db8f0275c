import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { version } from '../../src/wiring/version.js';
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
  expect(await configOf('shared')).toMatchObject({
    roots: config.roots,
    auth: { tokensFile: '/etc/commitbridge/tokens/tokens' },
  });
});

const chart = 'deploy/helm/commitbridge';
const roots = [{ uri: 's3://lake/', store: 'main' }];
const valuesOf = (values: object) => ['--values', fileWith(JSON.stringify({ config: { roots }, ...values }))];
const specOf = async (object: string): Promise<unknown> => JSON.parse(await get(object, '.spec'));
const configOf = async (name: string) =>
  loadConfig({ file: fileWith(atob(await get(`secret/${name}-config`, '.data.config\\.yaml'))) }).config;

it('the Helm chart applies the values that `helm create` generates', async () => {
  const scaffold = join(disk.directoryWith({}), 'scaffold');
  await succeed('helm', 'create', scaffold);
  const podLabels = { 'azure.workload.identity/use': 'true' };
  const podAnnotations = { 'prometheus.io/port': '7421' };
  const [volume, mount] = [
    { name: 'scratch', emptyDir: {} },
    { name: 'scratch', mountPath: '/scratch' },
  ];
  const affinity = {
    podAntiAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: [
        { topologyKey: 'zone', labelSelector: { matchLabels: podLabels } },
      ],
    },
  };
  const values = valuesOf({
    fullnameOverride: 'renamed',
    image: { repository: 'example/daemon', tag: 'v2', pullPolicy: 'Always' },
    podLabels,
    podAnnotations,
    affinity,
    podSecurityContext: { runAsUser: 2000 },
    securityContext: { readOnlyRootFilesystem: false },
    volumes: [volume],
    volumeMounts: [mount],
    serviceAccount: { create: false },
    livenessProbe: { failureThreshold: 9 },
    ingress: { enabled: true },
    autoscaling: { enabled: true, maxReplicas: 7 },
  });
  await succeed('helm', 'install', 'usual', chart, '--values', join(scaffold, 'values.yaml'), ...values);

  const container = {
    image: 'example/daemon:v2',
    imagePullPolicy: 'Always',
    securityContext: { readOnlyRootFilesystem: false, runAsNonRoot: true },
    livenessProbe: { failureThreshold: 9, timeoutSeconds: 5, httpGet: { path: '/healthz', port: 'admin' } },
    readinessProbe: { httpGet: { path: '/readyz', port: 'admin' } },
    volumeMounts: [{}, {}, {}, mount],
  };
  const deployment = await specOf('deployment/renamed');
  expect(deployment).toMatchObject({
    template: {
      metadata: { labels: podLabels, annotations: podAnnotations },
      spec: {
        affinity,
        serviceAccountName: 'default',
        securityContext: { runAsUser: 2000 },
        containers: [container],
        volumes: [{}, {}, {}, volume],
      },
    },
  });
  expect(deployment).not.toHaveProperty('template.spec.containers.0.securityContext.runAsUser');
  expect(await specOf('service/renamed')).toMatchObject({ ports: [{ port: 80 }] });
  expect(await specOf('hpa/renamed')).toMatchObject({ maxReplicas: 7 });
  expect(await get('ingress/renamed', '..backend.service.name')).toBe('renamed');
});

it.each([
  [null, '0'],
  [{ 'nginx.ingress.kubernetes.io/proxy-body-size': '100m' }, '100m'],
])(
  'with the annotations %j, the Ingress has the size limit %s and long timeouts',
  async (annotations, size) => {
    const values = valuesOf({ ingress: { enabled: true, annotations } });
    const text = await succeed('helm', 'template', chart, '--show-only', 'templates/ingress.yaml', ...values);
    expect(parse(text)).toHaveProperty('metadata.annotations', {
      'nginx.ingress.kubernetes.io/backend-protocol': 'GRPCS',
      'nginx.ingress.kubernetes.io/proxy-body-size': size,
      'nginx.ingress.kubernetes.io/proxy-read-timeout': '3600',
      'nginx.ingress.kubernetes.io/proxy-send-timeout': '3600',
    });
  },
);

it('the Helm chart listens on IPv6, leaves the user to the cluster, and keeps a list without names closed', async () => {
  const config = { listen: '[::]:7500', roots: [{ ...roots[0], principals: null }] };
  const values = valuesOf({ config, replicaCount: 3, securityContext: { runAsUser: null } });
  expect(await succeed('helm', 'install', 'six', chart, ...values)).not.toContain('WARNING');
  expect(await configOf('six')).toMatchObject({
    listen: [{ host: '::', port: 7500 }],
    admin: { listen: { host: '::', port: 7421 } },
    roots: [{ principals: [] }],
  });
  expect(await get('deployment/six', '.spec..containerPort')).toBe('7500 7421');
  expect(await get('deployment/six', '.spec..runAsUser')).toBe('');
  expect(await get('deployment/six', '.spec.replicas')).toBe('3');
});

it('the chart takes an image as one string, and warns of the addresses that it replaces', async () => {
  const name = 'own';
  const config = { roots, listen: ['127.0.0.1:7420'], admin: { listen: '127.0.0.1:7421' } };
  const values = valuesOf({ config, replicaCount: 5, image: 'example/daemon:v1' });
  const notes = await succeed('helm', 'install', name, chart, ...values);
  expect(notes.match(/(?<=WARNING: The chart has set )\S+/g)).toEqual([
    'config.listen',
    'config.admin.listen',
  ]);
  expect(await configOf(name)).toMatchObject({ listen: [{ host: '0.0.0.0', port: 7420 }] });
  expect(await specOf(`deployment/${name}`)).toMatchObject({
    replicas: 5,
    selector: {
      matchLabels: { 'app.kubernetes.io/name': 'commitbridge', 'app.kubernetes.io/instance': name },
    },
    template: {
      spec: {
        serviceAccountName: name,
        containers: [{ image: 'example/daemon:v1', readinessProbe: { httpGet: { path: '/readyz' } } }],
      },
    },
  });
});

it('the default tag of the image is the version', async () => {
  const values = valuesOf({ image: { repository: 'example/daemon' } });
  await succeed('helm', 'install', 'untagged', chart, ...values);
  expect(await specOf('deployment/untagged')).toMatchObject({
    template: { spec: { containers: [{ image: `example/daemon:${version}` }] } },
  });
});

it('nameOverride changes no selector, so an upgrade succeeds', async () => {
  await succeed('helm', 'install', 'named', chart, ...valuesOf({}));
  await succeed('helm', 'upgrade', 'named', chart, ...valuesOf({ nameOverride: 'other' }));
  const labels = await get('deployment/named', '.spec.template.metadata.labels');
  expect(await get('service/named', '.spec.selector')).toBe(labels);
  expect(await get('pdb/named', '.spec.selector.matchLabels')).toBe(labels);
});

it.each([[false], [0], [null], [[]], [{}]])(
  'environmentSecret: %j names no secret',
  async (environmentSecret) => {
    // Helm itself warns about a map in place of a string.
    const { code, stdout } = await cluster.run('helm', 'template', chart, ...valuesOf({ environmentSecret }));
    expect(code).toBe(0);
    expect(stdout).not.toContain('envFrom');
  },
);

it('values may be null, and the name of a secret may be a number', async () => {
  const keys = [
    'imagePullSecrets',
    'resources',
    'nodeSelector',
    'tolerations',
    'terminationGracePeriodSeconds',
  ];
  const values = {
    ...Object.fromEntries(keys.map((key) => [key, null])),
    serviceAccount: { annotations: { role: null } },
    tlsSecret: 1,
    tokensSecret: 2,
  };
  await succeed('helm', 'install', 'blank', chart, ...valuesOf(values));
  expect(await get('deployment/blank', '.spec..secretName')).toBe('blank-config 1 2');
});

it('replicaCount: null leaves the count to an external autoscaler', async () => {
  expect(await succeed('helm', 'template', chart, ...valuesOf({ replicaCount: null }))).toMatch(
    /^ {2}replicas: *$/m,
  );
});

it('the Helm chart replaces addresses that are only port numbers', async () => {
  const config = { roots, listen: 7420, admin: { listen: 7421 } };
  await succeed('helm', 'install', 'ports', chart, ...valuesOf({ config }));
  expect(await configOf('ports')).toMatchObject({
    listen: [{ host: '0.0.0.0', port: 7420 }],
    admin: { listen: { host: '0.0.0.0', port: 7421 } },
  });
});

it.each([
  ['podLables', { podLables: {} }],
  ['anotations', { serviceAccount: { anotations: {} } }],
  ['httpRoute', { httpRoute: { enabled: true } }],
])('the Helm chart refuses the value %s, which it would ignore', async (name, values) => {
  const { code, stderr } = await cluster.run('helm', 'template', chart, ...valuesOf(values));
  expect(code).toBe(1);
  expect(stderr).toContain(name);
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
