import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { currentFiles } from '../../../bench/record/page.js';

it('the performance page and the README show the stored benchmark results', () => {
  for (const [path, text] of currentFiles())
    expect(readFileSync(path, 'utf8'), 'Run: npm run bench:record -- --only page').toBe(text);
});
