import { expect, it } from 'vitest';
import { Roots } from '../../../src/app/records/roots.js';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { ConfigError } from '../../../src/config/config.js';
import { loadConfig } from '../../../src/config/load.js';
import { isCommitterError } from '../../../src/core/errors.js';
import { runInProcess } from '../../support/daemon/command.js';
import fc from '../../support/fast-check.js';

const names = ['ann', 'bob', 'eve'];
const store = new MemoryObjectStore({ buckets: ['lake'] });

/** The YAML of each root's further keys, by the root's prefix. */
type Layout = Readonly<Record<string, string>>;

function settingsOf(layout: Layout): Record<string, string> {
  const roots = Object.entries(layout).map(
    ([key, more]) => `- {uri: "s3://lake/${key}", store: main, ${more}}`,
  );
  return { COMMITBRIDGE_STORES_MAIN_TYPE: 'memory', COMMITBRIDGE_ROOTS: roots.join('\n') };
}

/** Everything that the engine allows, such as `ann writes a`. */
function grantsOf(layout: Layout): string[] {
  const { config } = loadConfig({ env: settingsOf(layout) });
  const roots = new Roots(
    config.roots.map((root) => ({ ...root, uri: root.location, storeName: 'main', store })),
  );
  return Object.keys(layout).flatMap((key) =>
    names.flatMap((name) => {
      const table = { scheme: 's3', bucket: 'lake', key: `${key}/table` };
      const writes = roots.mayUse(table, name) ? [`${name} writes ${key}`] : [];
      try {
        roots.requireReader(table, name);
        return [...writes, `${name} reads ${key}`];
      } catch (error) {
        if (!isCommitterError(error, 'PRINCIPAL_NOT_ALLOWED')) throw error;
        return writes;
      }
    }),
  );
}

it.each(['principals: []', 'principals: ', 'principals: null', 'allPrincipals: false'])(
  'a root with "%s" admits no writer',
  (keys) => {
    expect(grantsOf({ a: keys })).toEqual([]);
    expect(grantsOf({ a: `${keys}, readers: [bob]` })).toEqual(['bob reads a']);
  },
);

it('a root without the key admits everyone, unless it is inside a restricted root', () => {
  const grants = grantsOf({
    'a/b/c': '',
    a: 'principals: [ann], readers: [bob]',
    'a/b': 'staging: auto',
    ab: '',
  });
  expect(grants.filter((grant) => grant.endsWith('/c'))).toEqual([
    'ann writes a/b/c',
    'ann reads a/b/c',
    'bob reads a/b/c',
  ]);
  expect(grants.filter((grant) => grant.startsWith('eve'))).toEqual(['eve writes ab', 'eve reads ab']);
});

it('allPrincipals opens a root inside a restricted one', () => {
  expect(grantsOf({ a: 'principals: [ann]', 'a/b': 'allPrincipals: true' })).toContain('eve writes a/b');
  expect(() => grantsOf({ a: 'principals: , allPrincipals: true' })).toThrow('cannot both be set');
});

it('a misspelled list without a value is reported', () => {
  expect(() => grantsOf({ a: 'principal: ' })).toThrow('Did you mean roots[0].principals?');
});

it('removing a name from any list never gives anyone more access', () => {
  const list = fc.option(fc.subarray(names), { nil: undefined, freq: 3 });
  const prefixes = ['a', 'a/b', 'a/b/c', 'd'];
  const lists = fc.array(list, { minLength: 8, maxLength: 8 });
  const grantsWith = (all: readonly (string[] | undefined)[], empty: string): string[] | undefined => {
    const entry = (key: string, given: string[] | undefined): string =>
      given === undefined ? '' : `${key}: ${given.length === 0 ? empty : JSON.stringify(given)},`;
    const roots = prefixes.map(
      (key, i) => [key, entry('principals', all[2 * i]) + entry('readers', all[2 * i + 1])] as const,
    );
    try {
      return grantsOf(Object.fromEntries(roots));
    } catch (error) {
      if (error instanceof ConfigError) return undefined;
      throw error;
    }
  };
  fc.assert(
    fc.property(lists, fc.constantFrom('[]', '', '~'), (all, empty) => {
      const before = grantsWith(all, empty);
      fc.pre(before !== undefined);
      for (const [index, given = []] of all.entries()) {
        for (const removed of given) {
          const after = grantsWith(
            all.with(
              index,
              given.filter((name) => name !== removed),
            ),
            empty,
          );
          expect(after?.filter((grant) => !before.includes(grant))).toEqual([]);
        }
      }
    }),
    { numRuns: 40 },
  );
});

it('check prints who may write and read each root', async () => {
  const layout = { a: 'principals: [ann], readers: [bob]', 'a/b': '', c: 'principals: ', d: '' };
  const { code, stdout } = await runInProcess(['check'], settingsOf(layout));
  expect(stdout.split('\n').filter((line) => line.includes(': access: '))).toEqual([
    'ok      roots[0] s3://lake/a: access: ann may write; ann, bob may read',
    'ok      roots[1] s3://lake/a/b: access: ann may write; ann, bob may read (the writers are inherited from roots[0].principals)',
    'warn    roots[2] s3://lake/c: access: nobody may write; nobody may read. Add the writers to roots[2].principals, which is empty. To admit every caller, replace it with allPrincipals: true.',
    'ok      roots[3] s3://lake/d: access: every caller that the daemon accepts may write and read',
  ]);
  expect(code).toBe(0);
});
