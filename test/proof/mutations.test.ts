import { transformSync } from 'esbuild';
import { expect, it } from 'vitest';
import { deniedName } from './denials/denied-requests.js';
import { impatientName } from './impatient/impatient-user.js';
import { mutations } from './mutations/index.js';
import { mutatedSources } from './mutations/mutation.js';
import { survivors } from './mutations/survivors.js';
import { scenarios } from './scenarios/index.js';
import { problemOf, type Judged } from './verdicts.js';

it.each(mutations)('the mutation "$name" applies to the current source and still compiles', (mutation) => {
  for (const text of mutatedSources(mutation).values())
    expect(() => transformSync(text, { loader: 'ts' })).not.toThrow();
  expect([...scenarios.map(({ name }) => name), impatientName, deniedName]).toEqual(
    expect.arrayContaining([...mutation.tryFirst]),
  );
});

it('each listed survivor names exactly one mutation', () => {
  for (const survivor of survivors)
    expect(
      mutations.filter(({ name }) => name === survivor),
      survivor,
    ).toHaveLength(1);
});

it.each<Judged>([
  { name: 'unlisted', core: 'caught' },
  { name: 'listed', core: 'missed' },
  { name: 'listed', core: 'missed', deeper: 'caught' },
  { name: 'control', isHarmless: true, core: 'missed' },
])('--mutate accepts %j', (judged) => {
  expect(problemOf(judged, ['listed'])).toBeUndefined();
});

it.each<[Judged, string]>([
  [{ name: 'unlisted', core: 'missed' }, 'the core misses it'],
  [{ name: 'unlisted', core: 'missed', deeper: 'caught' }, 'the core misses it'],
  [{ name: 'unlisted', core: 'crashed' }, 'crashed'],
  [{ name: 'listed', core: 'caught' }, 'the core now catches it'],
  [{ name: 'listed', core: 'missed', deeper: 'missed' }, 'the full proof misses it'],
  [{ name: 'listed', core: 'missed', deeper: 'crashed' }, 'crashed'],
  [{ name: 'control', isHarmless: true, core: 'caught' }, 'changes nothing'],
])('--mutate rejects %j', (judged, problem) => {
  expect(problemOf(judged, ['listed'])).toContain(problem);
});
