import { expect, it } from 'vitest';
import { Scope, type ScopeDirectory } from '../../../src/core/queue/scope.js';
import { formatUri, parseUri } from '../../../src/core/uri.js';

const directory = (key: string): ScopeDirectory => ({
  uri: parseUri(`s3://lake/${key}`, 'uri'),
  isShallow: true,
});

it('a scope of 2,000 directories at depth 480 is merged in one step, to the level at which they meet', () => {
  let additions = 0;
  class Counted extends Scope {
    override add(each: ScopeDirectory): void {
      if (++additions > 4_000) throw new Error('the directories are merged level by level');
      super.add(each);
    }
  }
  const deep = Array.from({ length: 2_000 }, (_, n) => directory(`t/${n % 2}/${n}${'/d'.repeat(477)}`));
  const scope = new Counted(deep);
  expect([...scope].map(({ uri, isShallow }) => [formatUri(uri), isShallow])).toEqual([
    ['s3://lake/t/0', false],
    ['s3://lake/t/1', false],
  ]);
  expect(scope.overlaps(new Scope(deep.slice(-1)))).toBe(true);
  expect(scope.overlaps(new Scope([directory('t/2')]))).toBe(false);
});
