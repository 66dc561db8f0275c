import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { JobToken } from '../../../src/core/ids.js';
import { callerId, quietCaller } from '../../../src/core/queue/caller.js';
import { intentKey, parseQueueKey, ticketKey } from '../../../src/core/queue/layout.js';
import { conflicts, intentFor, mayConflict, mayReplace, protects } from '../../../src/core/queue/rules.js';
import { Scope, type ScopeDirectory } from '../../../src/core/queue/scope.js';

const uriOf = (key: string) => ({ scheme: 's3', bucket: 'lake', key });
const directory = (key: string, isShallow: boolean): ScopeDirectory => ({ uri: uriOf(key), isShallow });

describe('Scope', () => {
  const names = ['a', 'ab'];
  const keys = fc.array(fc.constantFrom(...names), { maxLength: 3 }).map((segments) => segments.join('/'));
  const directories = fc.array(fc.tuple(keys, fc.boolean()), { maxLength: 4 });
  /** Every directory of a tree that is one level deeper than the generated ones. */
  const tree = [1, 2, 3, 4].reduce(
    (found) => [...new Set([...found, ...found.flatMap((key) => names.map((name) => `${key}/${name}`))])],
    [''],
  );
  const reached = (list: [string, boolean][]): string[] =>
    tree.filter((path) =>
      list.some(([key, isShallow]) => {
        const top = key === '' ? '' : `/${key}`;
        return path === top || (!isShallow && path.startsWith(`${top}/`));
      }),
    );

  it('Scope.overlaps() and Scope.covers() agree with a brute-force comparison of the directories', () => {
    fc.assert(
      fc.property(directories, directories, (a, b) => {
        const [first, second] = [a, b].map((list) => new Scope(list.map((each) => directory(...each))));
        expect(first!.overlaps(second!)).toBe(reached(a).some((path) => reached(b).includes(path)));
        expect(first!.covers(second!)).toBe(reached(b).every((path) => reached(a).includes(path)));
      }),
      { seed: 1, numRuns: 500 },
    );
  });

  it('a Scope with too many directories replaces the deepest with their parents, and still covers them all', () => {
    const hours = Array.from({ length: 24_000 }, (_, hour) =>
      directory(`t/day=${Math.floor(hour / 48)}/hour=${hour}`, true),
    );
    const scope = new Scope(hours);
    expect([...scope].length).toBeLessThanOrEqual(1_000);
    expect(hours.every((hour) => scope.covers(new Scope([hour])))).toBe(true);
    expect(scope.overlaps(new Scope([directory('u', false)]))).toBe(false);
  });
});

describe('the name of an intent', () => {
  const name = { token: 'job-1' as JobToken, jobAttempt: 2 };

  it('the name of a commit queue entry parses back unchanged, and fits in a file name even for a very deep destination', () => {
    const intent = intentFor(uriOf(Array(500).fill('d').join('/')), true);
    const longest = 'p'.repeat(32);
    const who = { isRepair: false, daemon: longest, driver: longest, request: '0123abcd' };
    const id = callerId('0123456789abcdef', who);
    const caller = quietCaller(id);
    const key = intentKey('s', name, intent, caller);
    expect(parseQueueKey('s', key)).toEqual({
      ...name,
      kind: 'intent',
      caller: { ...who, id, keepsLease: true, isQuiet: true },
      ...intent,
    });
    expect(key.split('/').at(-1)!.length).toBeLessThan(200);
    // Earlier releases would ignore an entry whose name does not match this pattern.
    expect(key).toMatch(/\/[0-9]{1,7}\.intent\.(exclusive|shared)\.\w+\.\w*\.\w+$/);
  });

  it('a storage server’s temporary file is not mistaken for a commit queue entry', () => {
    expect(
      parseQueueKey('s', `${ticketKey('s', name)}-123e4567-e89b-12d3-a456-426614174000`),
    ).toBeUndefined();
  });

  it.each([
    ['t', 't/day=1', true],
    ['t/day=1', 't/day=2', false],
    ['t', 'tt', false],
    ['', 't', true],
  ])(
    'mayConflict tells whether an overwrite of "%s" may conflict with an append to "%s"',
    (a, b, expected) => {
      const [overwrite, append] = [[intentFor(uriOf(a), true)], [intentFor(uriOf(b), false)]];
      expect([mayConflict(overwrite, append), mayConflict(append, overwrite)]).toEqual([expected, expected]);
    },
  );
});

it.each(['keyHash', 'volumeKeyHash'])('two appends conflict only if they have the same %s', (field) => {
  const append = { number: 0, isExclusive: false, scope: new Scope([directory('t', false)]) };
  const keyed = (hash: string) => ({ ...append, [field]: hash });
  const pairs = [
    [keyed('a'), keyed('a')],
    [keyed('a'), keyed('b')],
    [append, append],
  ] as const;
  expect(pairs.map(([a, b]) => conflicts(a, b))).toEqual([true, false, false]);
});

it.each([
  [true, ['t/deep/a/b', 't/flat/a', 't/flat/b'], true],
  [true, ['t/deep', 't/other/'], true],
  [true, ['t/flat/a', 't/flat/below/a'], false],
  [true, ['t/deeper/a'], false],
  [false, ['t/deep/a'], false],
  [false, [], true],
])('a ticket (exclusive: %s) protects the deletions %j: %s', (isExclusive, keys, expected) => {
  const scope = new Scope([directory('t/deep', false), directory('t/flat', true)]);
  expect(protects({ number: 0, isExclusive, scope }, keys.map(uriOf))).toBe(expected);
});

it('only an outcome that is not published can become a rollback', () => {
  const rollback = { outcome: 'rollback', cause: 'other', reason: '', at: '' } as const;
  const published = { outcome: 'published', at: '' } as const;
  const done = { outcome: 'done', at: '' } as const;
  expect([published, done, rollback].map((old) => mayReplace(old, rollback))).toEqual([false, false, true]);
  expect(mayReplace(published, done)).toBe(true);
});
