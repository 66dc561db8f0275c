import { mkdtemp, realpath, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { filesIn, readIfPresent } from '../../support/files-in.js';
import { StoreReader } from '../../support/observer/index.js';
import { startVersityGw } from '../../support/servers/index.js';

/** A store, with a reader that shares no code with the daemon. */
export interface Lake {
  readonly uri: string;
  /** The daemon's configuration. */
  readonly keys: object;
  list(directory: string): Promise<string[]>;
  read(key: string): Promise<string | undefined>;
  stop(): Promise<void>;
}

export const staging = '.commitbridge/jobs';

export async function s3Lake(): Promise<Lake & { readonly serverDirectory: string }> {
  const server = await startVersityGw();
  const reader = new StoreReader(server, 'lake');
  await reader.createBucket();
  const { endpoint, region, accessKey, secretKey } = server;
  const credentials = { accessKeyId: accessKey, secretAccessKey: secretKey };
  return {
    uri: 's3a://lake',
    serverDirectory: server.dir,
    keys: {
      stores: { main: { type: 's3', endpoint, region, pathStyle: true, credentials } },
      roots: [{ uri: 's3a://lake/', store: 'main' }],
    },
    list: async (directory) => (await reader.listObjects(`${directory}/`)).map(({ key }) => key),
    read: async (key) => (await reader.getObject(key))?.toString(),
    async stop() {
      reader.close();
      await server.stop();
    },
  };
}

export async function diskLake(): Promise<Lake> {
  const top = await realpath(await mkdtemp(join(tmpdir(), 'commitbridge-tables-')));
  return {
    uri: `file://${top}`,
    keys: { stores: { main: { type: 'file' } }, roots: [{ uri: `file://${top}`, store: 'main' }] },
    list: async (directory) => filesIn(join(top, directory)).map((file) => relative(top, file)),
    read: async (key) => readIfPresent(join(top, key))?.toString(),
    stop: () => rm(top, { recursive: true, force: true }),
  };
}
