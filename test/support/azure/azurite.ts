import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Blobs } from '../../../src/adapters/azure/blobs.js';
import { SystemClock } from '../../../src/adapters/system/clock.js';
import { cacheDir, installOnce, ManagedChild, runTool } from '../servers/index.js';
import { account, accountKey, container, optionsAt } from './account.js';

/** The last Azurite version that runs on Node 20. Its dependencies are pinned by date. */
const version = '3.35.0';
const asOf = '2025-12-01';

export async function installAzurite(): Promise<string> {
  const home = await installOnce(join(cacheDir, `azurite-${version}`), asOf, async (workDir) => {
    const options = ['--prefix', workDir, '--before', asOf, '--ignore-scripts', '--no-audit', '--no-fund'];
    await runTool('npm', ['install', ...options, `azurite@${version}`], {
      purpose: 'the emulator of Azure Storage',
    });
  });
  return join(home, 'node_modules/azurite/dist/src/blob/main.js');
}

export interface Azurite {
  readonly endpoint: string;
  stop(): Promise<void>;
}

/** Starts Azurite, Microsoft's storage emulator, with one container. With TLS it also accepts OAuth tokens. */
export async function startAzurite(tls?: { cert: string; key: string; caFile: string }): Promise<Azurite> {
  const args = [
    await installAzurite(),
    '--blobHost',
    '127.0.0.1',
    '--blobPort',
    '0',
    '--blobKeepAliveTimeout',
    '3600',
    '--inMemoryPersistence',
    '--disableTelemetry',
    '--silent',
    ...(tls === undefined ? [] : ['--oauth', 'basic', '--cert', tls.cert, '--key', tls.key]),
  ];
  const child = await ManagedChild.start(process.execPath, args, {
    env: { AZURITE_ACCOUNTS: `${account}:${accountKey}` },
  });
  let endpoint: string | undefined;
  while ((endpoint = /listens on (\S+)\s/.exec(child.output)?.[1]) === undefined) {
    if (!child.running) throw new Error(`Azurite exited during startup:\n${child.output}`);
    await sleep(20);
  }
  const blobs = new Blobs({ ...optionsAt(endpoint), caFile: tls?.caFile }, new SystemClock());
  await blobs.send({ method: 'PUT', bucket: container, query: { restype: 'container' } });
  blobs.connection.close();
  return { endpoint, stop: () => child.stop(0) };
}
