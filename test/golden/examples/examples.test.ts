// The folders here hold examples from the docs of each release. An example is kept under the first release that had it.
import { hash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { loadConfig } from '../../../src/config/load.js';

const home = import.meta.dirname;
const configurations = readdirSync(home, { recursive: true, encoding: 'utf8' }).filter((name) =>
  name.endsWith('.yaml'),
);

type Root = Partial<Record<'uri' | 'store' | 'allowedEncryption', unknown>>;

/** Selects keys whose values the loader does not convert. */
const verbatimKeys = ({ uri, store, allowedEncryption }: Root): Root => ({ uri, store, allowedEncryption });

it.each(configurations)('the released configuration %s still loads with its roots', (name) => {
  const file = join(home, name);
  const { roots, stores } = parse(readFileSync(file, 'utf8')) as { roots: Root[]; stores?: object };
  const env = {
    OSS_ACCESS_KEY_ID: 'id',
    OSS_ACCESS_KEY_SECRET: 'secret',
    // An excerpt may leave out its store.
    ...(stores === undefined && { COMMITBRIDGE_STORES_MAIN_TYPE: 's3' }),
  };
  expect(loadConfig({ file, env }).config.roots.map(verbatimKeys)).toEqual(roots.map(verbatimKeys));
});

/** Each client's suite runs its examples. Before you change one, copy the released version here and keep running it. */
it('the example programs of the clients are still those that were released', () => {
  for (const line of readFileSync(join(home, '293e3c4/SHA256SUMS'), 'utf8').trim().split('\n')) {
    const [sum, file] = line.split('  ');
    expect(hash('sha256', readFileSync(file!)), file).toBe(sum);
  }
});

/** killed-stream.test.ts runs the manual's copy. Before you change that copy, make the test run this one too. */
it('the manual still has the released example of a stream with idempotency keys', () => {
  const released = readFileSync(join(home, '86516a3/stream.py'), 'utf8');
  expect(readFileSync('docs/tasks/reruns.md', 'utf8')).toContain(released);
});
