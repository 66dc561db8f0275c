import type { StoreCapabilities } from '../../src/ports/object-store.js';

/** Tests that would reach outside the new directory, or that need credentials or addresses other than the user's. */
const omitted =
  /^(errors: (no-such-bucket|HEAD in a missing bucket|access-denied|unavailable)|lifecycle:|initiate: an empty key|listUploads: unsupported)/;

export function isOmitted(test: string): boolean {
  return omitted.test(test);
}

type Difference = readonly [test: RegExp, reason: string];

const onEveryStore: readonly Difference[] = [
  [
    /^abort: in a race with a Complete, (no object appears|a result of aborted)/,
    'a rollback checks again for late objects',
  ],
  [
    /^abort: returns (aborted the first time|absent after the Complete)/,
    'no job relies on the result of an abort',
  ],
  [/^delete: leaves open uploads/, 'a commit checks for uploads that a delete has invalidated'],
  [/^complete: at least one of several concurrent/, 'the daemon resolves a failed Complete by a HEAD'],
  [
    /^complete: (parts listed out of order|a part listed twice|a part that is too small)/,
    'CommitTask rejects such parts',
  ],
  [/^(uploadPart: no-such-upload|presignPart: 404)/, 'a part of an upload that has ended is never published'],
  [/^presignPart: 403 after the URL has expired/, 'clients also sign again after a 400 with ExpiredToken'],
  [/^complete: replaces an existing object/, 'old metadata may remain; the tests of keys cover the content'],
  [/^deleteMany:/, 'the daemon then deletes objects one by one'],
  [/^list: a key may also be the parent directory/, 'a job cannot use one name for a file and a directory'],
  [/^key: a\/\/b/, 'a job cannot use an empty path segment'],
  [
    /^key: segment-|^initiate: a key as long as the limit/,
    'this only limits the length and depth of file names',
  ],
];

const onAzure: readonly Difference[] = [[/^key: back\\slash/, 'a job cannot use such a name on Azure']];

const withoutSeeking: Difference = [
  /^list: keys ascend/,
  'the daemon does not rely on the order of this store',
];

/** Why no guarantee depends on this test, or `undefined` if the store must pass it. */
export function whyOptional(
  test: string,
  scheme: string,
  { seekableListing }: StoreCapabilities,
): string | undefined {
  const differences = [
    ...onEveryStore,
    ...(scheme === 'abfss' ? onAzure : []),
    ...(seekableListing ? [] : [withoutSeeking]),
  ];
  return differences.find(([pattern]) => pattern.test(test))?.[1];
}
