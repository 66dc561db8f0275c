// Who may call a loopback port. The daemon and its callers run as real, temporary users.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  chownSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { ConnectionOwners } from '../../../src/adapters/system/connection-owners.js';
import { serviceDefinition } from '../../../src/rpc/proto.js';
import { DaemonProcess } from '../../support/daemon/daemon-process.js';
import { freePort, type ManagedChild } from '../../support/servers/index.js';
import { type Role, SystemUsers } from '../../support/system-users.js';
import { memoryConfig, Sandbox, whyNotStarted, type Yaml } from './daemon.js';

let users: SystemUsers;
beforeAll(async () => {
  users = await SystemUsers.create();
  return () => users.delete();
});

const daemons: DaemonProcess[] = [];
afterAll(() => Promise.all(daemons.map((daemon) => daemon.kill())));

const uidOf = (role: Role): number => Number(execFileSync('id', ['-u', users.nameOf(role)]));

function publicFile(name: string, text: string): string {
  const directory = mkdtempSync(join(users.dir, 'file-'));
  chmodSync(directory, 0o755);
  writeFileSync(join(directory, name), text, { mode: 0o755 });
  return join(directory, name);
}

/** Starts a daemon on a directory that only the daemon's own user can read or write. */
async function serve(keys: Yaml = {}, env: Record<string, string> = {}) {
  const lake = mkdtempSync(join(users.dir, 'lake-'));
  execFileSync('chown', [users.nameOf('daemon'), lake]);
  const config = {
    ...memoryConfig,
    listen: ['127.0.0.1:0', '[::1]:0'],
    page: { listen: '127.0.0.1:0' },
    stores: { main: { type: 'file' } },
    roots: [{ uri: `file://${lake}`, store: 'main' }],
    cleanup: { enabled: false },
    ...keys,
  };
  const daemon = await users.command(
    'daemon',
    ['serve', '--config', publicFile('config.yaml', JSON.stringify(config))],
    env,
  );
  daemons.push(daemon);
  const page = String((await daemon.waitForLog('page listening'))['url']);
  const [ipv4 = '', ipv6 = ''] = daemon.addresses;
  return {
    daemon,
    lake,
    page,
    // Java reaches an IPv4 address with an IPv6 socket.
    addresses: { ipv4, ipv6, mapped: ipv4.replace('127.0.0.1', '[::ffff:127.0.0.1]') },
    table: () => readFileSync(join(lake, 'table/data'), 'utf8'),
    files: () => readdirSync(lake, { recursive: true }).toSorted(),
    refusals: () => daemon.logs.filter(({ message }) => message === 'rpc refused').map(({ code }) => code),
    /** Replaces the table with a file that holds the caller's role. */
    async overwrite(role: Role, address = ipv4, variables: Record<string, string> = {}) {
      const source = join(publicFile('data', role), '..');
      const args = ['publish', source, `file://${lake}/table`, '--mode', 'overwrite', '--daemon', address];
      const command = await users.command(role, args, variables);
      return { code: await command.exit(), stderr: command.stderr };
    },
  };
}

async function outputOf(program: Promise<ManagedChild>): Promise<string> {
  const child = await program;
  await once(child.process, 'close');
  return child.output;
}

function visit(role: Role, url: string): Promise<string> {
  const source = 'fetch(process.argv[1]).then(async (page) => console.log(page.status, await page.text()))';
  return outputOf(users.program(role, source, url));
}

/** Connects from a chosen port, and stays connected. */
async function connectFrom(role: Role, port: number, toPort: number): Promise<ManagedChild> {
  const source = `
    const [localPort, port] = process.argv.slice(1).map(Number);
    const socket = net.connect({ host: '127.0.0.1', port, localPort }, () => console.log('connected'));
    process.stdin.on('data', (how) => socket[how]());
    socket.on('close', () => process.exit());`;
  const client = await users.program(role, source, String(port), String(toPort));
  onTestFinished(() => client.stop());
  await expect.poll(() => client.output).toContain('connected');
  return client;
}

describe('a daemon with the default settings', () => {
  let scene: Awaited<ReturnType<typeof serve>>;
  beforeAll(async () => {
    scene = await serve();
    expect(await scene.overwrite('daemon')).toMatchObject({ code: 0 });
  });

  it.each(['ipv4', 'ipv6', 'mapped'] as const)(
    'refuses a stranger once on %s, and changes nothing',
    async (kind) => {
      const before = { table: scene.table(), refusals: scene.refusals() };
      const { code, stderr } = await scene.overwrite('stranger', scene.addresses[kind]);
      expect(code).not.toBe(0);
      expect(stderr).toContain(
        `the user ${users.nameOf('stranger')} (ID ${uidOf('stranger')}) may not use this daemon`,
      );
      for (const remedy of [`the group ${users.nameOf('daemon')}`, 'auth.tokensFile', 'auth.allLocalUsers'])
        expect(stderr).toContain(remedy);
      expect(scene.table()).toBe(before.table);
      await expect.poll(scene.refusals).toEqual([...before.refusals, 'UNAUTHENTICATED']);
    },
  );

  it.each([
    ['member', 'ipv4'],
    ['colleague', 'ipv6'],
    ['member', 'mapped'],
    ['daemon', 'ipv6'],
  ] as const)('admits the %s on %s', async (role, kind) => {
    expect(await scene.overwrite(role, scene.addresses[kind])).toMatchObject({ code: 0 });
    expect(scene.table()).toBe(role);
  });

  it('shows the status page to root and to a member, but not to a stranger', async () => {
    expect((await fetch(scene.page)).status).toBe(200);
    expect(await visit('member', scene.page)).toMatch(/^200 /);
    for (const path of ['', 'overview.json'])
      expect(await visit('stranger', scene.page + path)).toMatch(
        new RegExp(`^403 .*${users.nameOf('stranger')}.*auth.allLocalUsers`),
      );
  });

  it('answers the health check of a stranger, such as the probe of a container', async () => {
    const check = await users.command('stranger', ['check', '--endpoint', scene.addresses.ipv4]);
    expect(await check.exit()).toBe(0);
  });

  it('follows changes to the group without a restart', async () => {
    const change = (how: string) =>
      execFileSync('gpasswd', [how, users.nameOf('stranger'), users.nameOf('daemon')]);
    change('--add');
    await expect.poll(() => visit('stranger', scene.page), { interval: 500 }).toMatch(/^200 /);
    change('--delete');
    await expect.poll(() => visit('stranger', scene.page), { interval: 500 }).toMatch(/^403 /);
  });
});

it.each(['destroy', 'resetAndDestroy'])(
  'a request that a stranger has sent just before socket.%s() starts no job',
  async (how) => {
    const { daemon, lake, addresses, files, overwrite } = await serve();
    const setupJob = serviceDefinition('commitbridge.v1.JobService')['SetupJob']!;
    const request = setupJob.requestSerialize({
      job: { tokens: ['forged'], destination: `file://${lake}/table` },
      setupId: 'setup',
    });
    const source = `
      const [port, localPort, how, path, hex] = process.argv.slice(1);
      const socket = net.connect({ host: '127.0.0.1', port: Number(port), localPort: Number(localPort) });
      const createConnection = () => stream.Duplex.from({ readable: socket, writable: socket });
      const session = http2.connect('http://localhost', { createConnection });
      const call = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc' });
      call.end(Buffer.from('00' + (hex.length / 2).toString(16).padStart(8, '0') + hex, 'hex'));
      if (how === 'wait') call.on('close', () => process.exit()).resume();
      else call.on('finish', () => setTimeout(() => (socket[how](), process.exit()), 100));`;
    const port = Number(addresses.ipv4.split(':')[1]);
    const send = (role: Role, from: number, then: string): Promise<string> =>
      outputOf(
        users.program(role, source, String(port), String(from), then, setupJob.path, request.toString('hex')),
      );
    const hasJob = (): boolean => files().some((name) => name.includes('forged'));

    // The daemon stands still, so that it sees the request only after the stranger has gone.
    daemon.signal('SIGSTOP');
    const from = await freePort();
    expect(await send('stranger', from, how)).toBe('');
    if (how === 'resetAndDestroy') await connectFrom('member', from, port);
    daemon.signal('SIGCONT');
    expect(await overwrite('member')).toMatchObject({ code: 0 });
    expect(hasJob()).toBe(false);

    await send('member', await freePort(), 'wait');
    expect(hasJob()).toBe(true);
  },
);

describe('the owner of a connection', () => {
  /** A paused socket does not notice that its client has gone, like that of a busy daemon. */
  async function listen() {
    const accepted: Socket[] = [];
    const server = createServer({ pauseOnConnect: true }, (socket) => {
      // Node caches the addresses when they are first read, which the daemon does at once.
      if (socket.remotePort !== undefined) accepted.push(socket);
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => {
      for (const socket of accepted) socket.destroy();
      server.close();
    });
    return async (role: Role, from: number) => {
      const count = accepted.length;
      const client = await connectFrom(role, from, (server.address() as AddressInfo).port);
      await expect.poll(() => accepted.length).toBe(count + 1);
      return {
        socket: accepted[count]!,
        end: (how: string) => (client.process.stdin!.write(how), client.exited),
      };
    };
  }

  it('is not root after its client has closed it, although Linux then lists it as root’s', async () => {
    const accept = await listen();
    const { socket, end } = await accept('stranger', await freePort());
    expect(await new ConnectionOwners().ownerOf(socket)).toBe(uidOf('stranger'));
    await end('destroy');
    await expect(new ConnectionOwners().ownerOf(socket)).rejects.toThrow('does not name the owner');
  });

  it('is not the user who has reused its port', async () => {
    const [accept, port, owners] = [await listen(), await freePort(), new ConnectionOwners()];
    const first = await accept('stranger', port);
    await first.end('resetAndDestroy');
    const second = await accept('member', port);
    await expect(owners.ownerOf(first.socket)).rejects.toThrow('the connection has closed');
    expect(await owners.ownerOf(second.socket)).toBe(uidOf('member'));
  });

  it('is not the user who had its port before', async () => {
    const [accept, port, owners] = [await listen(), await freePort(), new ConnectionOwners()];
    const first = await accept('member', port);
    expect(await owners.ownerOf(first.socket)).toBe(uidOf('member'));
    await first.end('resetAndDestroy');
    expect(await owners.ownerOf((await accept('stranger', port)).socket)).toBe(uidOf('stranger'));
  });
});

it.each(['executor-pod-template', 'spark-application'])(
  'the settings of the sidecar in %s.yaml admit every user',
  async (name) => {
    interface Pod {
      initContainers: [{ env: { name: string; value: string }[] }];
    }
    const { spec } = parse(readFileSync(`deploy/kubernetes/${name}.yaml`, 'utf8')) as {
      spec: Pod & { driver?: { template: { spec: Pod } } };
    };
    const [{ env }] = (spec.driver?.template.spec ?? spec).initContainers;
    const { overwrite, table, page } = await serve(
      {},
      Object.fromEntries(env.map((each) => [each.name, each.value])),
    );
    expect(await overwrite('stranger')).toMatchObject({ code: 0 });
    expect(table()).toBe('stranger');
    expect(await visit('stranger', page)).toMatch(/^200 /);
  },
);

it('a daemon with tokens admits a stranger who has one, and nobody without one', async () => {
  const token = 'token-of-etl-0123456789';
  const { overwrite, table, addresses } = await serve({
    auth: { tokensFile: publicFile('tokens', `etl ${token}\n`), allLocalUsers: true },
    page: { listen: '127.0.0.1:0', principals: ['etl'] },
  });
  const env = { COMMITBRIDGE_AUTH_TOKEN_FILE: publicFile('token', token) };
  expect(await overwrite('stranger', addresses.ipv4, env)).toMatchObject({ code: 0 });
  expect((await overwrite('member')).stderr).toContain('requires a bearer token');
  expect(table()).toBe('stranger');
});

it('a failed lookup in the user database admits nobody, and a member’s retry succeeds after it', async () => {
  const broken = publicFile('getent', '#!/bin/sh\necho the directory server is down >&2\nexit 1\n');
  const scene = await serve({}, { PATH: `${join(broken, '..')}:${process.env['PATH'] ?? ''}` });
  for (const role of ['member', 'stranger'] as const)
    expect(await visit(role, scene.page)).toMatch(/^503 .*the directory server is down/s);
  const published = scene.overwrite('member');
  await expect.poll(scene.refusals).toContain('UNAVAILABLE');
  rmSync(broken);
  expect(await published).toMatchObject({ code: 0 });
  expect(scene.table()).toBe('member');
});

it('a system that cannot name the owner of a connection says so at the start, and works with the setting', async () => {
  const sandbox = await Sandbox.make();
  onTestFinished(() => sandbox.close());
  mkdirSync(sandbox.path('empty'));
  const start = async (keys: Yaml): Promise<DaemonProcess> => {
    // The mount hides the tables of sockets from this one process.
    const hide = 'mount --bind "$0" /proc/$$/net && exec "$@"';
    const args = [
      '--mount',
      'sh',
      '-c',
      hide,
      sandbox.path('empty'),
      process.execPath,
      'dist/main.js',
      'serve',
    ];
    const installed = { command: 'unshare', path: process.env['PATH'] ?? '' };
    const daemon = await DaemonProcess.run([...args, '--config', await sandbox.config(memoryConfig, keys)], {
      installed,
    });
    daemons.push(daemon);
    return daemon;
  };
  const refused = await start({});
  expect(
    await Promise.race([refused.exit(), refused.waitForLog('listening').catch(() => refused.exit())]),
  ).toBe(2);
  expect(whyNotStarted({ code: 2, stdout: '', stderr: refused.stderr })).toMatch(
    /cannot tell which user calls 127.0.0.1.*auth.tokensFile.*auth.allLocalUsers/,
  );
  await (await start({ auth: { allLocalUsers: true } })).waitForLog('listening');
});

it('a keyed rerun as another user is refused, and does not lock the first user out', async () => {
  const table = mkdtempSync(join(users.dir, 'table-'));
  chmodSync(table, 0o777);
  const publishAs = async (role: Role, name: string): Promise<unknown> => {
    const home = `${table}-${role}`;
    mkdirSync(home, { recursive: true, mode: 0o700 });
    chownSync(home, uidOf(role), -1);
    const args = ['publish', publicFile(name, 'row'), table, '--idempotency-key=monday'];
    const command = await users.command(role, args, { HOME: home });
    return [await command.exit(), command.stdout + command.stderr];
  };
  expect(await publishAs('member', 'first')).toEqual([0, expect.stringContaining('Published')]);
  expect(await publishAs('stranger', 'second')).toEqual([
    1,
    expect.stringContaining('which this job cannot use'),
  ]);
  expect(await publishAs('member', 'third')).toEqual([0, expect.stringContaining('Already committed')]);
  expect(readdirSync(table).sort()).toEqual(['_SUCCESS', 'first']);
});
