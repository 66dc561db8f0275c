import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { renderConfigDocs } from '../../../src/config/print.js';

it('docs/reference/configuration.md matches the schema (regenerate it with `npm run gen`)', () => {
  expect(readFileSync('docs/reference/configuration.md', 'utf8').trimEnd()).toBe(
    renderConfigDocs().trimEnd(),
  );
});
