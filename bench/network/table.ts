import { median, withSpread } from '../lib/report.js';

/** One commit. */
export interface Run {
  readonly window_s: number;
  readonly commit_s: number;
  readonly cpu_s: number;
  readonly lookups: number;
  readonly connections: number;
  readonly connections_in_window: number;
}

export interface Result {
  readonly files: number;
  readonly name: string;
  readonly runs: readonly Run[];
}

export function tableOf(results: readonly Result[]): string[][] {
  const rows = results.map((result) => {
    const { files, name, runs } = result;
    const ratioTo = (other: string): string => {
      const theirs = results.find((each) => each.files === files && each.name === other);
      if (theirs === undefined || theirs === result) return '';
      return (medianOf(result, 'window_s') / medianOf(theirs, 'window_s')).toFixed(2);
    };
    const windows = runs.map((run) => run.window_s);
    const window = [withSpread(median(windows), windows, 2), ratioTo('open'), ratioTo('partitioned')];
    return [
      String(files),
      name,
      // One file appears at once, so it has no window.
      ...window.map((cell) => (files === 1 ? '' : cell)),
      medianOf(result, 'commit_s').toFixed(2),
      String(medianOf(result, 'lookups')),
      `${medianOf(result, 'connections')} (${medianOf(result, 'connections_in_window')})`,
    ];
  });
  const head = ['files', 'case', 'window, s', '÷ open', '÷ partitioned', 'commit, s', 'lookups'];
  return [[...head, 'new connections (in the window)'], ...rows];
}

function medianOf({ runs }: Result, field: keyof Run): number {
  return median(runs.map((run) => run[field]));
}
