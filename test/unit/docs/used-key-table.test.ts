import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { usedKeyRules } from '../../../src/core/job/used-key-rules.js';

const page = readFileSync(new URL('../../../docs/reference/keys.md', import.meta.url), 'utf8');

const words = {
  skip: 'is skipped',
  'publish again': 'publishes again',
  'publish again and warn': 'publishes again, and warns',
  refuse: 'is refused',
};

it('docs/reference/keys.md shows exactly the rules for a used key, in their order', () => {
  const section = /\n## What a used key does\n(.*?)\n#/s.exec(page)?.[1] ?? '';
  const rows = [...section.matchAll(/\|---\|\n((?:\|.*\n)+)/g)].flatMap(([, table = '']) =>
    table.trimEnd().split('\n'),
  );
  expect(rows).toEqual(
    Object.values(usedKeyRules).map(({ when, action }) => `| ${when} | ${words[action]} |`),
  );
});
