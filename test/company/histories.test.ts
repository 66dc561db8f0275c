import { beforeAll, expect, it } from 'vitest';
import { byDepth } from '../../scripts/lib/depth.mjs';
import { testSeed } from '../../scripts/lib/seed.mjs';
import type { Engine } from '../proof/programs/engine.js';
import { loadEngine } from '../support/daemon/released-engine.js';
import { History } from './history.js';

let older: Engine;
beforeAll(async () => void (older = await loadEngine('86516a3a')));

it.each(Array.from({ length: byDepth(8, 1_000) }, (_, index) => testSeed() + index))(
  'after each run of a year, every table holds what its own jobs have reported (seed %i)',
  async (seed) => {
    const { events, findings } = await new History(seed, { older }).play();
    expect(findings).toEqual([]);
    for (const result of ['published', 'killed']) expect(events.join()).toContain(result);
  },
);

// In this release, a program's share of gc ended the commits of all tables, and expired all keys.
it.each([
  ['a repeat of an empty overwrite leaves missing rows', 3],
  ['a repeat of a keyed append leaves extra rows', 4],
  ['a team is told to repair another table', 1],
  ['a file lacks the protection of its team', 2],
  ['an append without a key leaves missing rows', 37],
])('with release 1b1bfd3b, the history finds that %s', async (kind, seed) => {
  const { findings } = await new History(seed, { older, usual: await loadEngine('1b1bfd3b') }).play();
  expect(findings.map((finding) => finding.kind)).toContain(kind);
});
