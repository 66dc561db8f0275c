import { alignTable } from '../../test/support/stack.js';
import { machineSeconds } from './process-usage.js';

const atStart = machineSeconds();
/** Above this percentage of CPU steal time, latency percentiles reflect the host rather than the code under test. */
const quietPercent = 1;

type Rows = readonly (readonly string[])[];

/** Prints the table. With `--json`, the table goes to stderr and the last line of stdout is the result as JSON. */
export function report(isJson: boolean, rows: Rows, figures: object): void {
  const table = alignTable(rows.map((row) => [...row]));
  const stolen = stolenPercent();
  if (stolen > quietPercent)
    say(
      `CPU steal time was ${stolen} %, so the results are unreliable. Rerun the benchmark when the host is idle.`,
    );
  if (!isJson) {
    process.stdout.write(`${table}\n`);
    return;
  }
  process.stderr.write(`${table}\n`);
  printJson(rows, figures);
}

/** Prints a result as one line. Each line replaces the previous one, so a long benchmark can print what it has so far. */
export function printJson(table: Rows, figures: object): void {
  process.stdout.write(`${JSON.stringify({ ...figures, table, stolen_percent: stolenPercent() })}\n`);
}

/** Returns the CPU steal time since the benchmark started, as a percentage of all CPU time. */
function stolenPercent(): number {
  const { all, stolen } = machineSeconds();
  return rounded((100 * (stolen - atStart.stolen)) / (all - atStart.all), 1);
}

export function say(text: string): void {
  process.stderr.write(`${text}\n`);
}

export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  const upper = sorted[middle] ?? NaN;
  return sorted.length % 2 === 1 ? upper : ((sorted[middle - 1] ?? NaN) + upper) / 2;
}

export function quantile(sorted: readonly number[], q: number): number {
  return sorted[Math.min(sorted.length - 1, Math.floor(q * sorted.length))] ?? NaN;
}

export function rounded(value: number, digits = 2): number {
  return Number(value.toFixed(digits));
}

export function withSpread(value: number, all: readonly number[], digits: number): string {
  if (all.length === 0) return 'not supported';
  const range = [Math.min(...all), Math.max(...all)].map((each) => each.toFixed(digits)).join('–');
  return `${value.toFixed(digits)} (${all.length === 1 ? 'one run' : range})`;
}
