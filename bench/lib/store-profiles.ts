// How fast the simulated store is. docs/reference/performance.md gives the source of each number.
import type { SinkSettings } from './sink.js';

export type StoreProfile = Pick<
  SinkSettings,
  | 'latency_ms'
  | 'sigma'
  | 'request_mb_s'
  | 'link_mb_s'
  | 'copy_mb_s'
  | 'complete_ms'
  | 'complete_part_ms'
  | 'stall_share'
  | 'stall_ms'
  | 'slow_down_share'
>;

/** A store that takes no time, for the work that a benchmark does not measure. */
export const noDelay: StoreProfile = {
  latency_ms: 0,
  sigma: 0,
  request_mb_s: 0,
  link_mb_s: 0,
  copy_mb_s: 0,
  complete_ms: 0,
  complete_part_ms: 0,
  stall_share: 0,
  stall_ms: 0,
  slow_down_share: 0,
};

const s3: StoreProfile = {
  latency_ms: 30,
  sigma: 0.5,
  request_mb_s: 45,
  link_mb_s: 1_250,
  copy_mb_s: 100,
  complete_ms: 70,
  complete_part_ms: 0.5,
  stall_share: 0.001,
  stall_ms: 3_000,
  slow_down_share: 0,
};

const profiles: Readonly<Record<string, StoreProfile>> = {
  s3,
  oss: { ...s3, latency_ms: 11, sigma: 0.8, request_mb_s: 250, complete_ms: 25 },
  busy: { ...s3, slow_down_share: 0.05 },
  throttled: { ...s3, slow_down_share: 0.2 },
  /** Shows how much of a job's time the rates cost. */
  unlimited: { ...s3, request_mb_s: 0, link_mb_s: 0, copy_mb_s: 0, stall_share: 0 },
  instant: noDelay,
};

export const defaultProfile = 's3';

export function profileOf(name: string): StoreProfile {
  const found = profiles[name];
  if (found === undefined)
    throw new Error(`--store takes ${Object.keys(profiles).join(', ')}, not '${name}'.`);
  return found;
}
