import { randomUUID } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { headerOf, LeanTransport } from '../../src/adapters/http/lean-transport.js';
import { loadConfig } from '../../src/config/load.js';
import { uploadsDirectory } from '../../src/core/layout/staging-layout.js';
import { formatUri, isWithin, joinKey, parseUri, type StoreUri } from '../../src/core/uri.js';
import { unfenced } from '../../src/ports/signed-writes.js';
import { transportOf } from '../../src/wiring/store-access.js';
import { buildApp } from '../../src/wiring/build-app.js';
import type { RunningTarget } from '../conformance/conformance-target.js';
import { silent, unmeasured } from '../support/silent.js';
import { ScratchStore } from './scratch-store.js';

export interface OwnStore extends RunningTarget {
  /** The new directory, which holds everything that the suite writes. */
  readonly directory: StoreUri;
  /** Finds out what the store can do, as the daemon does before its first job. */
  probe(): Promise<void>;
}

/** Opens the store that holds the URI as the daemon would, but with a new directory as its only root. */
export async function openOwnStore(uri: string, env: NodeJS.ProcessEnv): Promise<OwnStore> {
  const { config } = loadConfig({ file: env['COMMITBRIDGE_CONFIG'], env });
  const parent = parseUri(uri, 'The URI');
  const [root] = config.roots
    .filter(({ location }) => isWithin(location, parent))
    .sort((a, b) => b.location.key.length - a.location.key.length);
  if (root === undefined) {
    const roots = config.roots.map((each) => each.uri).join(', ');
    throw new Error(`${uri} is in no root of the configuration. Name a directory in one of these: ${roots}`);
  }
  const directory = { ...parent, key: joinKey(parent.key, `commitbridge-test-${randomUUID()}`) };
  const staging = { ...directory, key: joinKey(directory.key, 'staging') };
  const storeConfig = config.stores.get(root.store)!;
  const { stagingStore: _elsewhere, ...ownRoot } = root;
  const app = await buildApp({
    config: {
      ...config,
      stores: new Map([[root.store, storeConfig]]),
      roots: [{ ...ownRoot, uri: formatUri(directory), location: directory, staging }],
    },
    logger: silent,
    metrics: unmeasured,
  });
  // The file adapter requires its root directory to exist.
  if (directory.scheme === 'file') await mkdir(`/${directory.key}`);
  const store = new ScratchStore(unfenced(app.engine.roots.storeOf(directory)), directory);
  // Signed URLs go through the store's proxy and trust its certificate authority.
  const transport = new LeanTransport(transportOf(storeConfig, config), app.clock);
  return {
    store,
    directory,
    bucket: directory.bucket,
    keyPrefix: `${directory.key}/`,
    probe: () => app.probes.get(root.index)!.run(undefined),
    async putSigned(url, headers, body) {
      const { origin } = new URL(url);
      const path = url.slice(url.indexOf('/', url.indexOf('//') + 2));
      const answer = await transport.send({ method: 'PUT', origin, path, headers, body }, undefined);
      return { status: answer.status, etag: headerOf(answer, 'etag') };
    },
    async stop() {
      try {
        await store.removeDirectory([joinKey(staging.key, uploadsDirectory)]);
      } finally {
        transport.close();
        await app.close();
      }
    },
  };
}
