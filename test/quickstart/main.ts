// Runs the demonstration and prints its result as the last line of stdout. `scripts/quickstart.mjs` starts this file.
import { parseArgs } from 'node:util';
import { demonstrate, type Result } from './demonstration.js';

const { values } = parseArgs({
  options: {
    store: { type: 'string' },
    started: { type: 'string' },
    'object-lock': { type: 'boolean', default: false },
  },
});
const started = Number(values.started ?? Date.now());
const stopped = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => stopped.abort());
}

try {
  const s3 = values['object-lock'] ? 'locked-s3proxy' : 's3proxy';
  const result = await demonstrate(values.store === 'oss' ? 'oss' : s3, say, stopped.signal);
  const seconds = Math.round((Date.now() - started) / 100) / 10;
  const failures = failedChecks(result);
  say('');
  for (const message of failures) say(`CHECK FAILED: ${message}`);
  if (failures.length === 0)
    say(`All checks passed in ${seconds} s. Every process that was started has been stopped.`);
  process.stdout.write(`${JSON.stringify({ ...result, seconds })}\n`);
  process.exitCode = failures.length === 0 ? 0 : 1;
} catch (error) {
  if (!stopped.signal.aborted) say(`\nThe quickstart failed: ${(error as Error).message}`);
  process.exitCode = stopped.signal.aborted ? 130 : 1;
}

function say(line: string): void {
  process.stderr.write(`${line}\n`);
}

function failedChecks(result: Result): string[] {
  const checks: [boolean, string][] = [
    [result.files > 0, 'the table has no files.'],
    [
      result.visible_before_commit === 0,
      `${result.visible_before_commit} objects were visible before the commit.`,
    ],
    [result.uploads_open_before_commit > 0, 'no upload was open before the commit.'],
    [result.uploads_left === 0, `${result.uploads_left} uploads are still open.`],
    [result.records_left === 0, `${result.records_left} task or upload records remain in the staging root.`],
    [
      result.rows_written === result.rows_read,
      `the Parquet footers count ${result.rows_written} rows, but Spark read ${result.rows_read}.`,
    ],
  ];
  return checks.filter(([holds]) => !holds).map(([, message]) => message);
}
