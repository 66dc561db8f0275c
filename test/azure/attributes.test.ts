import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { Blobs } from '../../src/adapters/azure/blobs.js';
import { children, xmlOf } from '../../src/adapters/rest/rest-answers.js';
import { SystemClock } from '../../src/adapters/system/clock.js';
import { headers, serveRoot, tags } from '../support/attribute-job.js';
import { account, accountKey, adapterAt, container, optionsAt } from '../support/azure/account.js';
import { startAzurite, type Azurite } from '../support/azure/azurite.js';
import { HierarchicalDouble } from '../support/azure/hierarchical-double.js';
import { expectError } from '../support/memory-daemon/index.js';
import { withoutProbeResults } from '../support/probe-results.js';

let azurite: Azurite;
beforeAll(async () => {
  azurite = await startAzurite();
});
afterAll(() => azurite.stop());

function serve(endpoint: string): ReturnType<typeof serveRoot> {
  return serveRoot(`abfss://${container}@${account}.dfs.cloud.invalid`, {
    TYPE: 'azure',
    ENDPOINT: endpoint,
    PATH_STYLE: 'true',
    CREDENTIALS_ACCOUNT_KEY: accountKey,
  });
}

it('published blobs get the configured object attributes, and a metadata name with a hyphen is rejected', async () => {
  const commit = await serve(azurite.endpoint);
  await commit({ ...headers, tags, metadata: [{ key: 'run_id', value: '7' }] });
  const blobs = new Blobs(optionsAt(azurite.endpoint), new SystemClock());
  onTestFinished(() => blobs.connection.close());
  for (const key of ['t/inline', 't/streamed']) {
    expect((await blobs.send({ method: 'HEAD', bucket: container, key })).headers).toMatchObject({
      'content-type': headers.contentType,
      'content-encoding': headers.contentEncoding,
      'cache-control': headers.cacheControl,
      'x-ms-meta-run_id': '7',
    });
    const found = xmlOf(await blobs.send({ method: 'GET', bucket: container, key, query: { comp: 'tags' } }));
    expect(children(children(found, 'TagSet')[0]!, 'Tag')).toEqual(
      tags.map(({ key: Key, value: Value }) => ({ Key, Value })),
    );
  }
  await expectError(commit({ metadata: [{ key: 'run-id', value: '7' }] }), 'UNSUPPORTED', /Use "_"/);
});

it('Shared Key signing sorts metadata headers in Azure’s order, with an underscore before a digit', async () => {
  const store = adapterAt(azurite.endpoint);
  onTestFinished(() => store.close());
  const put = store.put({ bucket: container, key: 'a' }, Buffer.from('x'), {
    metadata: { a1: 'x', a_b: 'y' },
  });
  await expect(put).resolves.toHaveProperty('etag');
});

it('job setup rejects blob tags if the storage account has a hierarchical namespace', async () => {
  const double = await HierarchicalDouble.start();
  onTestFinished(() => double.stop());
  const commit = await serve(double.endpoint);
  await expectError(commit({ tags }), 'UNSUPPORTED', /HierarchicalNamespace/);
  expect(withoutProbeResults(double.files().map(([key]) => ({ key })))).toEqual([]);
});
