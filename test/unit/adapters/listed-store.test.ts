import { expect, it } from 'vitest';
import { ListedStore } from '../../../src/adapters/decorators/listed-store.js';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import type { ListPageOptions, ObjectRef } from '../../../src/ports/object-store.js';

const bucket = 'b';

class CountedStore extends MemoryObjectStore {
  requests: string[] = [];

  override list(name: string, prefix: string, page: ListPageOptions) {
    this.requests.push(`list ${prefix}`);
    return super.list(name, prefix, page);
  }

  override get(object: ObjectRef) {
    this.requests.push(`get ${object.key}`);
    return super.get(object);
  }
}

async function storeOf(keys: readonly string[]): Promise<CountedStore> {
  const store = new CountedStore({ buckets: [bucket] });
  for (const key of keys) await store.put({ bucket, key }, Buffer.from(key), {});
  return store;
}

const folder = { delimiter: '/' } as const;

it('ListedStore answers folder listings and lookups of missing keys from one cached listing', async () => {
  const inner = await storeOf([
    'st/a/0/job',
    'st/a/1/job',
    'st/a/1/x/y',
    'st/a/top',
    'st/a-b/0/job',
    'st/x',
    'z/0',
  ]);
  const listed = await ListedStore.of(inner, bucket, 'st/', (folders) => folders);
  const expected = await inner.list(bucket, 'st/a/', folder);
  inner.requests = [];
  expect(await listed.list(bucket, 'st/a/', folder)).toEqual(expected);
  expect((await listed.list(bucket, 'st/', folder)).prefixes).toEqual(['st/a-b/', 'st/a/']);
  expect(await listed.get({ bucket, key: 'st/a/2/job' })).toBeUndefined();
  expect(inner.requests).toEqual([]);
  expect(await listed.get({ bucket, key: 'st/a/0/job' })).toMatchObject({
    body: new TextEncoder().encode('st/a/0/job'),
  });
  expect(await listed.get({ bucket, key: 'z/0' })).toBeDefined();
  expect((await listed.list(bucket, 'z/', folder)).objects).toHaveLength(1);
});

it('ListedStore stops caching the listing if one folder is very large, and queries the store for the rest', async () => {
  const many = Array.from({ length: 30_000 }, (_, i) => `st/b/0/tasks/${String(i).padStart(5, '0')}`);
  const inner = await storeOf(['st/a/0/job', ...many, 'st/b/1/job', 'st/c/0/job']);
  const listed = await ListedStore.of(inner, bucket, 'st/', () => new Map());
  expect(inner.requests.length).toBeLessThan(15);
  expect((await listed.list(bucket, 'st/', folder)).prefixes).toEqual(['st/a/', 'st/b/', 'st/c/']);
  expect((await listed.list(bucket, 'st/b/', folder)).prefixes).toEqual(['st/b/0/', 'st/b/1/']);
  expect(await listed.get({ bucket, key: 'st/b/1/job' })).toBeDefined();
  expect(await listed.get({ bucket, key: 'st/c/0/job' })).toBeDefined();
  expect(await listed.get({ bucket, key: 'st/a/0/none' })).toBeUndefined();
});

it('ListedStore reads on past the history if a store lists a job after it', async () => {
  const records = Array.from({ length: 2_500 }, (_, index) => `st/~history/t/${index}`);
  const inner = await storeOf(['st/a/0/job', ...records, 'st/~late/0/job']);
  const listed = await ListedStore.of(inner, bucket, 'st/', (folders) => folders);
  expect((await listed.list(bucket, 'st/', folder)).prefixes).toEqual(['st/a/', 'st/~late/']);
});
