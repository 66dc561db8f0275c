import { everyNth, oneOfEach } from '../support/sampling.js';
import type { Coverage } from './extent.js';
import { isRead, type FaultMode } from './faults.js';
import { kindOf } from './request-kinds.js';
import type { RunPlan } from './stage.js';
import { faultName, tellingFaults } from './telling-faults.js';
import type { Trial } from './trials.js';

/** Besides its core, the sample fails one in this many requests. That keeps it within about four CPU minutes. */
const requestStride = 3;
/** A trial has dozens of sequels. The sample runs one in this many. */
const sequelStride = 7;

/** Chooses an extent's trials among all trials of a scenario. */
export function chooseTrials(
  name: string,
  trials: readonly Trial[],
  { extent, seed }: Coverage,
): readonly Trial[] {
  if (extent === 'full' || extent === 'all') return trials;
  const more = extent === 'core' ? [] : { sample: rotating, quick }[extent](name, trials, seed);
  return [...new Set([...core(name, trials), ...more])];
}

export function chooseSequels(sequels: readonly RunPlan[], { extent, seed }: Coverage): readonly RunPlan[] {
  if (extent === 'core') return [];
  return extent === 'sample' ? everyNth(sequels, sequelStride, seed) : sequels;
}

/**
 * The faults that each kind of request gets with every seed. The clients recover, so the scenario's own checks apply.
 * - A lost response, if possible without store retries, makes the engine find out what has happened.
 * - A death after a write makes another daemon continue from that state.
 * - A slow write lets every request that does not wait for it overtake it.
 *
 * The scenario's {@link tellingFaults} are added at every request of their kind.
 */
function core(name: string, trials: readonly Trial[]): Trial[] {
  const byClients = trials.filter(({ recovery }) => recovery === 'clients');
  const withMode = (mode: FaultMode): Trial[] => byClients.filter(({ faults }) => faults[0].mode === mode);
  const onePerKind = (some: readonly Trial[]): Trial[] =>
    oneOfEach(some, ({ target }) => `${name} ${kindOf(target)}`, 0);
  const isWrite = ({ target }: Trial): boolean => !isRead(target.kind);
  const lost = withMode('lost');
  const bareKinds = new Set(lost.filter(({ retries }) => !retries).map(({ target }) => kindOf(target)));
  return [
    ...onePerKind(lost.filter(({ retries, target }) => !retries || !bareKinds.has(kindOf(target)))),
    ...onePerKind(withMode('after').filter(isWrite)),
    ...onePerKind(withMode('slow').filter(isWrite)),
    ...trials.filter((trial) => tellingFaults[name]?.includes(faultName(trial, trial.target))),
  ];
}

function rotating(name: string, trials: readonly Trial[], seed: number): Trial[] {
  const turn = Math.floor(seed / requestStride);
  const onePerRequest = oneOfEach(trials, ({ faults: [{ request }] }) => `${name} ${request}`, turn);
  return everyNth(onePerRequest, requestStride, seed);
}

/** Each request gets each fault mode in the first schedule, and one fault in each further schedule. */
function quick(name: string, trials: readonly Trial[], seed: number): Trial[] {
  const groupOf = ({ seed: schedule, faults: [{ request, mode }], target, sequels }: Trial): string => {
    if (schedule > 1) return `${name} ${request} ${schedule}`;
    if (sequels === 'arrivals') return `${name} ${request} ${sequels}`;
    return `${name} ${request} ${(isRead(target.kind) ? sameForReads[mode] : undefined) ?? mode}`;
  };
  return oneOfEach(trials, groupOf, seed);
}

/** A read changes nothing, so it does not matter whether it reached the store. */
const sameForReads: Readonly<Record<string, string>> = { after: 'before', late: 'before', lost: 'failed' };
