import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import {
  listedRefusals,
  newRefusals,
  promisedRefusals,
  wrongRows,
} from '../e2e/spark-matrix/histories/exceptions.js';
import { generate } from '../e2e/spark-matrix/histories/generate.js';
import type { History, Rewrite, Step } from '../e2e/spark-matrix/histories/history.js';
import {
  judge,
  shrink,
  type Observation,
  type Player,
  type Releases,
} from '../e2e/spark-matrix/histories/judge.js';
import { rowsOf } from '../e2e/spark-matrix/histories/lake.js';
import { eventsOf, type Event } from '../e2e/spark-matrix/histories/model.js';
import { historyOn } from '../e2e/spark-matrix/histories/regressions.js';

type Behaviour = (event: Event, isLast: boolean) => Partial<Observation>;

/** A product that holds the model's rows, except where its behaviour says otherwise. */
function product(behave: Behaviour): Player {
  return {
    name: 'the release',
    async *play(history) {
      const events = await Promise.resolve(eventsOf(history)!);
      for (const event of events)
        yield { rows: [...event.after], warnings: [], ...behave(event, event === events.at(-1)) };
    },
  };
}

const perfect = product(() => ({}));
const everyWarning = ['It is not checked, another session has deleted rows, and they now appear twice'];
const atTheEnd = (last: Partial<Observation>): Player => product((_, isLast) => (isLast ? last : {}));

const historyOf = (...nights: Step[][]): History =>
  historyOn({ kind: 'source', isPartitioned: true }, ...nights);

const among = (all: Player[], others: Partial<Releases> = {}): Releases => ({
  all,
  withListedRefusals: [],
  withOwnDeletions: all,
  ...others,
});

async function verdictOf(history: History, build: Player, releases = among([perfect])): Promise<string> {
  const { kind, reason } = await judge(history, build, releases);
  return `${kind}: ${reason}`;
}

const load = { do: 'append', key: 'day-1', ids: [101, 111] } satisfies Step;
const loadNext: Step = { do: 'append', key: 'day-2', ids: [202] };
const truncate: Step = { do: 'truncate' };
const overwrite = (...ids: number[]): Step => ({ do: 'overwrite', scope: 'table', ids });
const compact: Rewrite = { do: 'rewrite', query: 'compact', via: 'scan', scope: 'days' };
const erase: Rewrite = { ...compact, query: 'filter', removes: [101], isForGood: true };
const late = { id: 1001, by: 'session' } as const;

describe('the model', () => {
  const rowsAfter = (...steps: Step[]) => eventsOf(historyOf(steps))?.at(-1)?.after;

  it.each<[string, Step[], number[]]>([
    ['a repeated append', [load, load], [101, 111]],
    ['a reload', [load, truncate, load], [101, 111]],
    ['an overwrite of another day', [load, { do: 'overwrite', scope: 'days', ids: [900] }], [101, 111, 900]],
    ['an overwrite of the table', [load, overwrite(900)], [900]],
    ['a retry after an erasure', [load, erase, load], [111]],
    ['a reload after an erasure', [load, erase, truncate, load], [101, 111]],
    ['an append during a compaction', [load, { ...compact, late }], [101, 111, 1001]],
  ])('has the right rows after %s', (_name, steps, rows) => {
    expect(rowsAfter(...steps)).toEqual(rows);
  });

  it('does not allow a program that doubles its own rows', () => {
    expect(rowsAfter(overwrite(101), load)).toBeUndefined();
  });
});

describe('the judge of generated histories', () => {
  const histories = Array.from({ length: 60 }, (_, seed) => generate(seed, { hasHive: true }));
  const faultsOf = async (build: Player): Promise<number> => {
    const verdicts = await Promise.all(histories.map((history) => judge(history, build, among([perfect]))));
    return verdicts.filter(({ kind }) => kind === 'fault').length;
  };

  it('accepts a product that has the rows of the model', async () => {
    expect(await faultsOf(perfect)).toBe(0);
  });

  it.each<[string, Behaviour]>([
    ['does nothing', () => ({ rows: [] })],
    ['refuses everything with KEY_IN_DOUBT', () => ({ rows: [], error: 'KEY_IN_DOUBT' })],
    ['refuses everything with STALE_READ', () => ({ rows: [], error: 'STALE_READ' })],
    ['doubles every row', ({ after }) => ({ rows: [...after, ...after] })],
  ])('rejects each history of a product that %s, whatever it warns of', async (_name, behave) => {
    const build = product((...step) => ({ ...behave(...step), warnings: everyWarning }));
    expect(await faultsOf(build)).toBe(histories.length);
  });

  it('rejects a third of the histories of a product that ignores keys', async () => {
    const build = product(({ step, before }) =>
      step.do === 'append' ? { rows: [...before, ...step.ids], warnings: everyWarning } : {},
    );
    expect(await faultsOf(build)).toBeGreaterThan(histories.length / 3);
  });

  it('fails if a product leaves steps out', async () => {
    const build: Player = { name: 'it', play: () => perfect.play(historyOf([load])) };
    await expect(judge(historyOf([load, load]), build, among([]))).rejects.toThrow('played only 1 steps');
  });
});

describe('a refusal', () => {
  const inDoubt = (...rows: number[]): Player => atTheEnd({ rows, error: 'KEY_IN_DOUBT' });
  const deduplication = historyOf([load], [{ ...compact, query: 'deduplicate' }, load]);

  it('is a fault if any release runs the program correctly', async () => {
    const [build, doubles] = [inDoubt(101, 111), atTheEnd({ rows: [101, 101, 111] })];
    expect(await verdictOf(deduplication, build, among([build, perfect]))).toMatch(
      /^fault: .* the release runs/,
    );
    expect(await verdictOf(deduplication, build, among([build, doubles]))).toMatch(/^refused: no release/);
  });

  it.each<[string, Step[][], number[]]>([
    ['Overwrite, then append', [[load], [overwrite(900), load]], [900]],
    ['Other files', [[load], [{ ...compact, via: 'moved files', scope: 'table' }, load]], [101, 111]],
    ['Filtered rewrite', [[load], [erase, load]], [111]],
  ])('is accepted for the program "%s", unless 0.3.0 runs it correctly', async (name, runs, rows) => {
    const [history, build] = [historyOf(...runs), inDoubt(...rows)];
    const verdictBeside = (release: Player): Promise<string> =>
      verdictOf(history, build, among([perfect], { withListedRefusals: [release] }));
    expect(await verdictBeside(build)).toBe(`refused: ${name}`);
    expect(await verdictBeside(perfect)).toMatch(/^fault/);
  });

  it.each<[string, Step[][], number[]]>([
    [
      'a base and a delta that are rerun whole',
      [
        [overwrite(900), load],
        [overwrite(900), load],
      ],
      [900],
    ],
    ['a directory that the application has emptied', [[load], [erase, truncate, load]], []],
    ['a compaction and an append', [[load], [compact, { do: 'append', ids: [121] }, load]], [101, 111, 121]],
    [
      'a truncation and its keys',
      [
        [load, loadNext],
        [truncate, load, loadNext],
      ],
      [101, 111],
    ],
    ['a retry after a filtered rewrite by an earlier driver', [[load, erase], [load]], [111]],
  ])('is a fault for %s', async (_name, runs, rows) => {
    expect(await verdictOf(historyOf(...runs), inDoubt(...rows))).toMatch(/^fault: KEY_IN_DOUBT/);
  });

  it('is accepted after an insert of constants, but only if the driver has read the table', async () => {
    const reload: Step[] = [truncate, { do: 'append', ids: [900] }, load];
    const verdictAfter = (...steps: Step[]): Promise<string> =>
      verdictOf({ ...historyOf(reload, [...steps, ...reload]), source: 'values' }, inDoubt(900));
    expect(await verdictAfter(compact)).toBe('refused: Filtered rewrite');
    expect(await verdictAfter()).toMatch(/^fault/);
  });

  it('is a fault if it has changed the table, or if it is some other error', async () => {
    const history = historyOf([load], [erase, load]);
    expect(await verdictOf(history, inDoubt())).toBe('fault: a refusal that has changed the table');
    const crash = atTheEnd({ error: 'NullPointerException' });
    expect(await verdictOf(history, crash, among([crash]))).toBe('fault: an error that is no refusal');
  });

  it('is accepted if a rewrite would lose an append, unless it could keep the new file', async () => {
    const stale = atTheEnd({ error: 'STALE_READ' });
    expect(await verdictOf(historyOf([load, { ...compact, late }]), stale)).toMatch(/^refused/);
    const keeping = historyOf([load, { ...compact, late, keepsNewFiles: true }]);
    expect(await verdictOf(keeping, stale)).toMatch(/^fault/);
  });
});

describe('wrong rows', () => {
  const doubled = [101, 111, 101, 111];
  const dropped: Step = { do: 'drop partition', day: 1, isForGood: true };

  it.each<[string, Step[][], number[]]>([
    [
      'Overlapping reload',
      [
        [overwrite(900), load],
        [overwrite(101, 111), load],
      ],
      doubled,
    ],
    ['Late retry', [[load, dropped, load]], [101, 111]],
    ['Unchecked rewrite', [[load, { ...compact, via: 'checkpoint', late }]], [101, 111]],
  ])('are admitted in the case "%s", but only with a warning', async (name, runs, rows) => {
    const history = historyOf(...runs);
    expect(await verdictOf(history, atTheEnd({ rows, warnings: everyWarning }))).toBe(`admitted: ${name}`);
    expect(await verdictOf(history, atTheEnd({ rows, warnings: ['Something else'] }))).toMatch(/^fault/);
  });

  it('are admitted if an earlier driver has removed the rows of a key, but not if this driver has', async () => {
    const skips = atTheEnd({ rows: [901] });
    expect(await verdictOf(historyOf([load, overwrite(901)], [load]), skips)).toBe(
      'admitted: Unseen deletion',
    );
    expect(await verdictOf(historyOf([load], [overwrite(901), load]), skips)).toBe('fault: lost rows');
  });

  it.each<[string, Step[][], number[]]>([
    ['a backfill doubles a day', [[load], [overwrite(101, 111), load]], doubled],
    ['a rewrite that scans its table loses an append', [[load, { ...compact, late }]], [101, 111]],
    ['an unchecked rewrite loses an older row', [[load, { ...compact, via: 'checkpoint', late }]], [101]],
  ])('are a fault despite a warning if %s', async (_name, runs, rows) => {
    expect(await verdictOf(historyOf(...runs), atTheEnd({ rows, warnings: everyWarning }))).toMatch(/^fault/);
  });
});

describe('a key whose rows have changed', () => {
  const refresh: Step = { do: 'recreate', key: 'day-2', ids: [101, 111, 202] };
  const history = historyOf([load, loadNext, refresh, load]);
  const rows = [101, 111, 202, 101, 111];
  const [silent, warning] = [atTheEnd({ rows }), atTheEnd({ rows, warnings: everyWarning })];
  const refusing = atTheEnd({ error: 'KEY_IN_DOUBT' });

  it('may give wrong rows without a warning only if each release does', async () => {
    expect(await verdictOf(history, silent, among([silent, silent]))).toBe('admitted: Changed rows');
    for (const better of [warning, refusing, perfect])
      expect(await verdictOf(history, silent, among([silent, better]))).toMatch(
        /^fault: surplus rows without/,
      );
    expect(await verdictOf(history, warning)).toBe('admitted: Changed rows');
  });

  it('must warn after a full refresh that has run twice with the same rows', async () => {
    const twice = historyOf([truncate, load], [refresh, refresh, load]);
    expect(await verdictOf(twice, warning)).toBe('admitted: Changed rows');
    expect(await verdictOf(twice, silent, among([silent]))).toBe('fault: surplus rows');
  });

  it("excuses no rows that a key's own reload has written, despite a warning", async () => {
    const reloadedTwice = historyOf([load], [truncate, load, load]);
    const doubles = atTheEnd({ rows: [101, 111, 101, 111], warnings: everyWarning });
    expect(await verdictOf(reloadedTwice, doubles)).toBe('fault: surplus rows');
  });

  it('must be refused if another session has recreated the table, and only then', async () => {
    const onServer = { ...history, isServer: true };
    expect(await verdictOf(onServer, warning)).toBe('fault: surplus rows');
    expect(await verdictOf(onServer, refusing)).toBe('refused: Recreated table');
    expect(await verdictOf(history, refusing)).toMatch(/^fault/);
  });

  it('may be skipped after a deduplication although a release refuses, but not after a compaction', async () => {
    const skipping = atTheEnd({ rows: [101, 111] });
    const verdictAfter = (query: Rewrite['query'], release: Player): Promise<string> => {
      const rewrite: Step = { do: 'rewrite', query, via: 'scan', scope: 'days' };
      const grown = historyOf([load], [rewrite, { ...load, ids: [101, 111, 121] }]);
      return verdictOf(grown, skipping, among([skipping, release]));
    };
    expect(await verdictAfter('deduplicate', refusing)).toBe('admitted: Changed rows');
    expect(await verdictAfter('deduplicate', perfect)).toMatch(/^fault: lost rows without/);
    expect(await verdictAfter('compact', refusing)).toMatch(/^fault: lost rows without/);
  });

  it('excuses the loss of its new rows, and of no others', async () => {
    const grown = historyOf([load], [{ ...load, ids: [101, 111, 121] }]);
    const verdictWith = (...left: number[]): Promise<string> =>
      verdictOf(grown, atTheEnd({ rows: left }), among([]));
    expect(await verdictWith(101, 111)).toBe('admitted: Changed rows');
    expect(await verdictWith(101, 121)).toBe('fault: lost rows');
  });
});

it("the loss of a partition that the driver has dropped is a fault, although the key's other one is skipped", async () => {
  const twoDays: Step = { ...load, ids: [101, 102] };
  const history = historyOf([twoDays], [{ do: 'drop partition', day: 1 }, twoDays]);
  expect(await verdictOf(history, atTheEnd({ rows: [102] }))).toBe('fault: lost rows');
});

it('shrink() removes the steps that a fault does not need', async () => {
  const build = product(({ step }) => (step.do === 'rewrite' ? { rows: [] } : {}));
  const judgeOf = (history: History) => judge(history, build, among([]));
  const fault = await judgeOf(historyOf([truncate, load], [load, compact, load]));
  expect((await shrink(fault, judgeOf)).played.runs.flatMap(({ steps }) => steps)).toEqual([load, compact]);
});

it('rowsOf() leaves out hidden files, files next to partitions, and partitions that the catalog lacks', async () => {
  const lake = {
    list: () => Promise.resolve(['_1', '2', 'day=1/.3', 'day=1/4', 'day=2/5']),
    read: (path: string) => Promise.resolve(`{"id":${path.at(-1)},"day":9}\n`),
  };
  expect(await rowsOf(lake, 't', null)).toEqual([4, 5]);
  expect(await rowsOf(lake, 't', [2])).toEqual([5]);
});

it.each(Object.entries({ ...listedRefusals, ...newRefusals, ...promisedRefusals, ...wrongRows }))(
  'the manual names the exception "%s"',
  (_name, { manual: [page, words] }) => {
    expect(readFileSync(page, 'utf8').replaceAll('\n', ' ')).toContain(words);
  },
);
