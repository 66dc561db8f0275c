// npm run bench:record: runs the benchmarks of docs/reference/performance.md, stores their results and updates the page.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { cpus, totalmem } from 'node:os';
import { createInterface } from 'node:readline';
import { options } from '../lib/options.js';
import { say } from '../lib/report.js';
import { currentFiles, resultFile, type Recording } from './page.js';
import { entries, type Entry } from './set.js';

const { only, args: moreArgs } = options({ only: Object.keys(entries).join(','), args: '' });
const chosen = (only === 'page' ? [] : only.split(',')).map((name) => {
  const entry = entries[name];
  if (entry === undefined)
    throw new Error(`--only takes page or ${Object.keys(entries).join(', ')}, not '${name}'.`);
  return { name, entry };
});
if (only === 'page') updatePage();
for (const { name, entry } of chosen)
  await record(name, { ...entry, args: `${entry.args} ${moreArgs}`.trim() });

function updatePage(): void {
  for (const [path, text] of currentFiles()) writeFileSync(path, text);
}

/** Stores each result as soon as the benchmark prints it, so that an interrupted recording keeps its finished parts. */
async function record(name: string, { benchmark, args }: Entry): Promise<void> {
  const commit = execFileSync('git', ['rev-parse', '--short', 'HEAD'], { encoding: 'utf8' }).trim();
  const words = args.split(' ').filter((word) => word !== '');
  const child = spawn(process.execPath, ['scripts/bench.mjs', benchmark, ...words, '--json'], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  createInterface(child.stdout).on('line', (line) => {
    if (!line.startsWith('{')) return;
    const result = JSON.parse(line) as Recording['result'];
    store(name, {
      command: `npm run bench:${benchmark}${args === '' ? '' : ` -- ${args}`}`,
      machine: `${cpus().length} cores (${cpus()[0]?.model ?? 'unknown'}) with ${Math.round(totalmem() / 2 ** 30)} GiB`,
      versions: { commit, node: process.version },
      result,
    });
  });
  await once(child, 'close');
  if (child.exitCode === 0) return;
  say(`${name} failed, so its stored result is old or incomplete. Repeat it with --only ${name}.`);
  process.exitCode = 1;
}

function store(name: string, recording: Recording): void {
  writeFileSync(resultFile(name), `${JSON.stringify(recording, null, 2)}\n`);
  updatePage();
}
