import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { barChart } from './chart.js';
import { entries, type Entry } from './set.js';

export interface Recording {
  readonly command: string;
  readonly machine: string;
  readonly versions: Readonly<Record<string, string>>;
  readonly result: { readonly table: readonly (readonly string[])[] };
}

interface SparkResult {
  readonly files: number;
  readonly latency_ms: number;
  readonly wall_vs_best_peer: number;
  readonly committers: Readonly<Record<string, { readonly wall_s: number }>>;
}

/** The chart's labels for the committers of bench:spark. */
const labels: Readonly<Record<string, string>> = {
  commitbridge_inline: 'Commitbridge, inline files',
  commitbridge_protocol: 'Commitbridge, uploaded files',
  magic: 'S3A magic committer',
  directory: 'S3A directory committer',
};

/** The Spark tables continue with a column for each kind of request, which is too wide for the page. */
const sparkColumns = 9;

export function resultFile(name: string): string {
  return inRepository(`bench/results/${name}.json`);
}

/** Returns the path and the up-to-date text of each file that shows stored results. */
export function currentFiles(): (readonly [path: string, text: string])[] {
  const sections = Object.entries(entries)
    .filter(([name]) => existsSync(resultFile(name)))
    .map(([name, entry]) => section(entry, recordingOf(name)));
  const spark = recordingOf('spark').result as unknown as SparkResult;
  const title = `Spark writes ${spark.files} small files at ${spark.latency_ms} ms per request (less is better)`;
  const bars = Object.entries(spark.committers)
    .map(([name, { wall_s }]) => [labels[name] ?? name, wall_s] as const)
    .sort(([, a], [, b]) => a - b);
  const headline = `In one run on a simulated store, with files small enough to send inline, Commitbridge took ${Math.round(100 * spark.wall_vs_best_peer)}% of the time of the fastest S3A committer:`;
  return [
    filled('docs/performance.md', `![${title}](small-files.svg)\n${sections.join('')}`),
    filled('README.md', `${headline}\n\n![${title}](docs/small-files.svg)\n`),
    [inRepository('docs/small-files.svg'), barChart(title, bars)],
  ];
}

function inRepository(path: string): string {
  return fileURLToPath(new URL(`../../${path}`, import.meta.url));
}

function recordingOf(name: string): Recording {
  return JSON.parse(readFileSync(resultFile(name), 'utf8')) as Recording;
}

function filled(path: string, text: string): readonly [string, string] {
  const page = readFileSync(inRepository(path), 'utf8');
  const marked = /<!-- results -->[^]*<!-- \/results -->/;
  if (!marked.test(page)) throw new Error(`${path} has no results markers: restore them.`);
  return [inRepository(path), page.replace(marked, () => `<!-- results -->\n\n${text}\n<!-- /results -->`)];
}

function section({ title, benchmark }: Entry, { command, machine, result }: Recording): string {
  const [head = [], ...rows] = result.table.map((cells) =>
    benchmark === 'spark' ? cells.slice(0, sparkColumns) : cells,
  );
  const table = [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`);
  return `\n### ${title}\n\n\`${command}\`, on ${machine}.\n\n${table.join('\n')}\n`;
}
