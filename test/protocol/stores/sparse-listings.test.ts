import { expect, it, onTestFinished } from 'vitest';
import { listAll } from '../../../src/app/support/list-all.js';
import { loadConfig } from '../../../src/config/load.js';
import { parseUri } from '../../../src/core/uri.js';
import { buildApp } from '../../../src/wiring/build-app.js';
import { startServed } from '../../support/daemon/served-daemon.js';
import { fakeClouds } from '../../support/fake-clouds.js';
import { DaemonClient } from '../../support/memory-daemon/index.js';
import { silent, unmeasured } from '../../support/silent.js';

/** All three services may return a page that has no entries and is not the last, for example after many deletions. */
it.each(fakeClouds)(
  'on $name, an overwrite and gc work if every listing starts with an empty page',
  async ({ start }) => {
    const { root, settings, stop } = await start({ sparseListings: true });
    const daemon = await startServed(settings);
    const client = new DaemonClient(daemon.address);
    const app = await buildApp({
      config: loadConfig({ env: settings }).config,
      logger: silent,
      metrics: unmeasured,
    });
    onTestFinished(async () => {
      client.close();
      await Promise.all([daemon.stop(), app.close()]);
      await stop();
    });

    for (const [token, names] of [
      ['first', ['old', 'p=1/old', 'same']],
      ['second', ['new', 'same']],
    ] as const) {
      const job = { tokens: [token], jobAttempt: 0, destination: `${root}/t` };
      await client.setupJob({
        job,
        setupId: token,
        protocolVersion: 1,
        options: { conflictMode: 'CONFLICT_MODE_REPLACE' },
      });
      const files = names.map((name) => ({
        inline: { uri: `${root}/t/${name}`, content: Buffer.from(token) },
      }));
      await client.commitTask(
        { job, attempt: { task: 'm-000000', attemptNumber: 0, attemptId: token } },
        files,
      );
      await client.commitJob({ job });
    }
    await app.cleanup.gc({ olderThanMs: 3_600_000, dryRun: true });

    const store = app.stores.get('main')!;
    const { bucket } = parseUri(root, 'root');
    const keys: string[] = [];
    for await (const { key } of listAll(store, bucket, 't/')) keys.push(key);
    expect(keys).toEqual(['t/_SUCCESS', 't/new', 't/same']);
    expect(Buffer.from((await store.get({ bucket, key: 't/same' }))!.body).toString()).toBe('second');
  },
);
