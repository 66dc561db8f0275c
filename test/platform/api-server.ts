import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { start, type Result } from '../node/lakes.js';
import { freePort, ManagedChild } from '../support/servers/index.js';
import { installPlatformTools } from './tools.js';

export interface ApiServer {
  /** Runs kubectl or helm against this server. */
  run(program: string, ...args: string[]): Promise<Result>;
  stop(): Promise<unknown>;
}

/** Starts etcd and kube-apiserver on loopback. There is no node, so pods are admitted but never run. */
export async function startApiServer(home: string): Promise<ApiServer> {
  const write = (name: string, content: string | Buffer): string => {
    writeFileSync(join(home, name), content, { mode: 0o600 });
    return join(home, name);
  };
  const [etcdUrl, peerUrl] = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`];
  const [port, token] = [await freePort(), randomUUID()];
  const server = `https://127.0.0.1:${port}`;
  const kubeconfig = {
    clusters: [{ name: 'test', cluster: { server, 'certificate-authority': join(home, 'apiserver.crt') } }],
    users: [{ name: 'test', user: { token } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test', namespace: 'jobs' } }],
    'current-context': 'test',
  };
  const env = {
    PATH: await installPlatformTools(),
    HOME: home,
    KUBECONFIG: write('kubeconfig', JSON.stringify(kubeconfig)),
  };
  const launch = (program: string, flags: Record<string, string | number>): Promise<ManagedChild> =>
    ManagedChild.start(
      program,
      Object.entries(flags).map(([name, value]) => `--${name}=${value}`),
      { env },
    );
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const key = write('accounts.key', privateKey.export({ type: 'sec1', format: 'pem' }));

  const children = [
    await launch('etcd', {
      'data-dir': join(home, 'etcd'),
      'listen-client-urls': etcdUrl,
      'advertise-client-urls': etcdUrl,
      'listen-peer-urls': peerUrl,
      'initial-advertise-peer-urls': peerUrl,
      'initial-cluster': `default=${peerUrl}`,
    }),
    await launch('kube-apiserver', {
      'etcd-servers': etcdUrl,
      'bind-address': '127.0.0.1',
      'advertise-address': '127.0.0.1',
      'endpoint-reconciler-type': 'none',
      'secure-port': port,
      'cert-dir': home,
      'token-auth-file': write('tokens.csv', `${token},test,1,system:masters\n`),
      'service-account-issuer': server,
      'service-account-key-file': key,
      'service-account-signing-key-file': key,
    }),
  ];
  const run: ApiServer['run'] = (program, ...args) => start(program, args, env).result;
  while ((await run('kubectl', 'get', '--raw', '/readyz')).code !== 0) {
    const ended = children.find(({ running }) => !running);
    if (ended !== undefined) throw new Error(`The API server did not start:\n${ended.output}`);
    await sleep(500);
  }
  return { run, stop: () => Promise.all(children.map((child) => child.stop(0))) };
}
