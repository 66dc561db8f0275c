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

it.each(configurations)('the released configuration %s still loads with its roots', (name) => {
  const file = join(home, name);
  const { roots } = parse(readFileSync(file, 'utf8')) as { roots: { uri: string; store: string }[] };
  const { config } = loadConfig({ file, env: { OSS_ACCESS_KEY_ID: 'id', OSS_ACCESS_KEY_SECRET: 'secret' } });
  expect(config.roots).toMatchObject(roots.map(({ uri, store }) => ({ uri, store })));
});

/** Each client's suite runs its examples. Before you change one, copy the released version here and keep running it. */
it('the example programs of the clients are still those that were released', () => {
  for (const line of readFileSync(join(home, '293e3c4/SHA256SUMS'), 'utf8').trim().split('\n')) {
    const [sum, file] = line.split('  ');
    expect(hash('sha256', readFileSync(file!)), file).toBe(sum);
  }
});
