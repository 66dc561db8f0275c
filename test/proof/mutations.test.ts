import { readFileSync } from 'node:fs';
import { transformSync } from 'esbuild';
import { expect, it } from 'vitest';
import { impatientName } from './impatient/impatient-user.js';
import { mutations } from './mutations/index.js';
import { scenarios } from './scenarios/index.js';

it.each(mutations)(
  'the mutation "$name" applies to the current source and still compiles',
  ({ edits, tryFirst }) => {
    for (const { file, find, replace } of edits) {
      const text = readFileSync(new URL(`../../src/${file}`, import.meta.url), 'utf8');
      expect(text.split(find).length - 1, `'${find}' in src/${file}`).toBe(1);
      const mutated = text.replace(find, () => replace);
      expect(() => transformSync(mutated, { loader: 'ts' })).not.toThrow();
    }
    expect([...scenarios.map(({ name }) => name), impatientName]).toEqual(
      expect.arrayContaining([...tryFirst]),
    );
  },
);
