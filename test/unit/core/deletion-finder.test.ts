import { expect, it } from 'vitest';
import { ByDirectory } from '../../../src/core/collections/by-directory.js';
import { deletionFinder, deletionsOf } from '../../../src/core/job/own-deletions.js';
import { formatUri, isWithin, parseUri } from '../../../src/core/uri.js';

const uri = (text: string) => parseUri(text, 'uri');

it('deletionFinder judges each of 10,000 deletions once, however many directories are below them', () => {
  const given = Array.from({ length: 10_000 }, (_, index) => ({
    directory: 's3://lake/t',
    ageMillis: index,
  }));
  let judged = 0;
  const deletions = deletionsOf(given, 20_000).map((deletion) =>
    Object.defineProperty(deletion, 'hasOtherFiles', { get: () => ++judged < 0 }),
  );
  const find = deletionFinder(deletions, { monotonicMs: 0, storeMs: 0 });
  for (let day = 0; day < 20; day++)
    expect(find(uri(`s3://lake/t/day=${day}`), true)?.deletion.atMs).toBe(20_000);
  expect(judged).toBe(10_000);
});

it.each(['s3://lake', 'file://'])(
  'ByDirectory finds exactly the groups at or above a directory of %s',
  (top) => {
    const deep = `/t${'/d'.repeat(480)}`;
    const nearestFirst = [`${deep}/e`, deep, '/t/ab', '/t/a/b', '/t/a', '/u', '/t', '/'].map((key) =>
      uri(top + key),
    );
    const groups = new ByDirectory([...nearestFirst, uri('s3://pond/t')], (each) => each);
    for (const directory of nearestFirst) {
      const expected = nearestFirst.filter((each) => isWithin(each, directory));
      expect(groups.atOrAbove(directory).flat().map(formatUri)).toEqual(expected.map(formatUri));
    }
  },
);
