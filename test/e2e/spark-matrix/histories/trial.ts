import {
  lastRelease,
  releaseWithoutKeyEvidence,
  releaseWithoutReadChecks,
} from '../../../support/daemon/releases.js';
import { Build, threads, type Setup } from './build.js';
import type { History } from './history.js';
import { judge, shrink, type Player, type Verdict } from './judge.js';

/** Version 0.3.0, after which the rules for an application's own deletions are frozen. */
const releaseWithKeyEvidence = '75e23d6a';
/** The releases that have idempotency keys, from the newest to the oldest. */
const releases = [
  ...new Set([lastRelease, releaseWithKeyEvidence, releaseWithoutKeyEvidence, releaseWithoutReadChecks]),
];

export interface Trial extends Setup {
  /** The commit to judge instead of this checkout. */
  release?: string | undefined;
  /** Whether to remove the steps that a fault does not need. */
  shrinks?: boolean;
  /** Whether to trust the shape of a listed refusal. Otherwise 0.3.0 must not run that history correctly. */
  trustsListedRefusals?: boolean;
  onVerdict?: (name: string, verdict: Verdict) => void;
}

/** Judges named histories on real daemons and drivers. */
export async function judgeAll(
  histories: Record<string, History>,
  trial: Trial,
): Promise<Map<string, Verdict>> {
  const build = new Build(trial.release, trial);
  const earlier = releases.slice(releases.indexOf(trial.release ?? '') + 1).map((it) => new Build(it, trial));
  const verdicts = new Map<string, Verdict>();
  const waiting = Object.entries(histories);

  async function work(thread: number): Promise<void> {
    const all = earlier.map((release) => release.on(thread));
    const since = (oldest: string): Player[] =>
      all.filter(({ name }) => releases.indexOf(name) <= releases.indexOf(oldest));
    const references = {
      all,
      withListedRefusals: trial.trustsListedRefusals ? [] : since(releaseWithKeyEvidence),
      withOwnDeletions: since(releaseWithoutKeyEvidence),
    };
    const judgeOf = (history: History): Promise<Verdict> => judge(history, build.on(thread), references);
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      const [name, history] = next;
      let verdict = await judgeOf(history);
      if (verdict.kind === 'fault' && trial.shrinks) verdict = await shrink(verdict, judgeOf);
      verdicts.set(name, verdict);
      trial.onVerdict?.(name, verdict);
    }
  }

  const workers = Array.from({ length: threads }, (_, thread) => work(thread));
  try {
    await Promise.all(workers);
    return verdicts;
  } finally {
    // If one worker has failed, the others must not start another driver after the stop.
    waiting.length = 0;
    await Promise.allSettled(workers);
    await Promise.all([build, ...earlier].map((each) => each.stop()));
  }
}

/** Lists the histories of each sort of verdict. */
export function summaryOf(verdicts: Map<string, Verdict>): string {
  const sorts = new Map<string, string[]>();
  for (const [name, { kind, reason }] of verdicts) {
    const sort = `${kind}: ${reason}`;
    sorts.set(sort, [...(sorts.get(sort) ?? []), name]);
  }
  const lines = [...sorts].map(([sort, names]) => {
    const examples = names.length > 12 ? [...names.slice(0, 12), '…'] : names;
    return `${sort}: ${names.length} (${examples.join(', ')})`;
  });
  return lines.sort().join('\n');
}
