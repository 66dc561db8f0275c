import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { barChart } from './chart.js';
import { entries, type Entry } from './set.js';

export interface Recording {
  readonly command: string;
  readonly machine: string;
  readonly versions: { readonly commit: string; readonly node: string };
  readonly result: {
    readonly table: readonly (readonly string[])[];
    readonly stolen_percent: number;
    /** How many rows the benchmark had yet to measure. */
    readonly missing_rows?: number;
  };
}

export function resultFile(name: string): string {
  return inRepository(`bench/results/${name}.json`);
}

/** Returns the path and the up-to-date text of each file that shows stored results. */
export function currentFiles(): (readonly [path: string, text: string])[] {
  const recorded = Object.entries(entries)
    .filter(([name]) => existsSync(resultFile(name)))
    .map(([name, entry]) => ({ entry, recording: recordingOf(name) }));
  const headlines = recorded.flatMap(({ entry, recording }) => entry.headline?.(recording.result) ?? []);
  return [
    filled(
      'docs/reference/performance.md',
      recorded.map(({ entry, recording }) => section(entry, recording)).join('\n'),
    ),
    ...headlines
      .slice(0, 1)
      .map(({ sentence, title, file }) =>
        filled('README.md', `${sentence}\n\n![${title}](docs/reference/${file})\n`),
      ),
    ...headlines.map(
      ({ file, title, bars }) => [inRepository(`docs/reference/${file}`), barChart(title, bars)] as const,
    ),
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

function section({ title, headline }: Entry, { command, machine, versions, result }: Recording): string {
  const [head = [], ...rows] = result.table;
  const table = [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`);
  const chart = headline?.(result);
  const image = chart === undefined ? '' : `![${chart.title}](${chart.file})\n\n`;
  const gap =
    result.missing_rows === undefined
      ? ''
      : ` The recording stopped after ${rows.length} of ${rows.length + result.missing_rows} rows.`;
  return `### ${title}\n\n${image}\`${command}\` at commit ${versions.commit}, on ${machine}, ${result.stolen_percent}% steal time.${gap}\n\n${table.join('\n')}\n`;
}
