import type { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import type { ObjectRef } from '../../../src/ports/object-store.js';
import { answer, type S3Answer, type S3Call } from '../s3-double/calls.js';
import { refused } from './google-identity.js';

const generations = new WeakMap<object, string>();
let lastGeneration = 1_700_000_000_000_000;

/** Each write has its own, also of the same bytes; 0 where there is no object. */
export function generationOf(store: MemoryObjectStore, object: ObjectRef): string {
  const stored = store.peek(object);
  if (stored === undefined) return '0';
  if (!generations.has(stored)) generations.set(stored, String(++lastGeneration));
  return generations.get(stored)!;
}

/** Cloud Storage's XML API as what it does otherwise than S3. One call at a time. */
export async function answerXml(
  store: MemoryObjectStore,
  call: S3Call,
  lifecycle: string,
): Promise<S3Answer> {
  const { method, bucket, key, query, headers } = call;
  // It refuses a bucket that isn't there.
  await store.lifecycle(bucket);
  if (query.has('lifecycle'))
    return { body: `<LifecycleConfiguration>${lifecycle}</LifecycleConfiguration>` };
  const isOfUpload = query.has('uploads') || query.has('uploadId');
  const wanted = headers['x-goog-if-generation-match'];
  if (query.has('delete') || (isOfUpload && wanted !== undefined)) throw refused(400, 'NotImplemented');
  if (method === 'POST' && headers['content-length'] === undefined)
    throw refused(411, 'MissingContentLength');
  const before = generationOf(store, call);
  if (method === 'DELETE' && !isOfUpload && before === '0') throw refused(404, 'NoSuchKey');
  if (wanted !== undefined && wanted !== before) throw refused(412, 'PreconditionFailed');

  // Conditions by ETag count for reads only.
  const heeded = Object.entries(headers).filter(([name]) => !/^(if-|x-amz-)/.test(name));
  const said = await answer(store, { ...call, headers: renamed(heeded, 'x-goog-', 'x-amz-') });
  if (key === '') {
    const withGeneration = (whole: string, name: string) =>
      `${whole}<Generation>${generationOf(store, { bucket, key: decodeURIComponent(name) })}</Generation>`;
    const text = Buffer.from(said.body ?? '')
      .toString()
      .replace(/&(apos|#39);/g, "'");
    return { body: text.replace(/<Contents>\s*<Key>([^<]*)<\/Key>/g, withGeneration).replaceAll('%20', '+') };
  }
  const generation = generationOf(store, call);
  const own = renamed(Object.entries(said.headers ?? {}), 'x-amz-', 'x-goog-');
  return { ...said, headers: generation === '0' ? own : { ...own, 'x-goog-generation': generation } };
}

function renamed(headers: [string, string][], from: string, to: string): Record<string, string> {
  return Object.fromEntries(headers.map(([name, value]) => [name.replace(from, to), value]));
}
