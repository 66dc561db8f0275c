import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { onTestFinished } from 'vitest';
import { stringify } from 'yaml';
import { runTool } from '../../support/servers/run-tool.js';
import { installPromtool } from '../../support/servers/promtool.js';

/** The value of each series, by its name and labels as Prometheus stores them. */
export type Scrape = ReadonlyMap<string, string>;

export async function scrape({ adminUrl }: { readonly adminUrl: string }): Promise<Scrape> {
  const text = `up 1\n${await (await fetch(`${adminUrl}/metrics`)).text()}`;
  return new Map(
    Array.from(text.matchAll(/^(\w+)(?:\{(.*)\})? ([-+.\de]+)$/gm), ([, name, labels = '', value = '']) => [
      `${name}{job="commitbridge",instance="a",${labels}}`,
      value,
    ]),
  );
}

/** Longer than the `for` of every alert, and shorter than the range of every `increase`. */
const minutesPerScrape = 13;

/**
 * Lets `promtool test rules` replay real scrapes, each for some minutes. A series that a scrape lacks is absent for that
 * time, so a counter that does not start at 0 shows no increase.
 *
 * @param expected the labels of all alerts that fire at the end, without `job`, `instance` and `severity`.
 */
export async function expectAlerts(
  scrapes: readonly Scrape[],
  expected: readonly Readonly<Record<string, string>>[],
): Promise<void> {
  const names = new Set(scrapes.flatMap((each) => [...each.keys()]));
  const test = {
    interval: '1m',
    input_series: [...names].map((series) => ({
      series,
      values: scrapes
        .map((each) => `${each.get(series) ?? '_'} `.repeat(minutesPerScrape))
        .join('')
        .trim(),
    })),
    promql_expr_test: [
      {
        expr: 'sum without (job, instance, severity, alertstate) (ALERTS{alertstate="firing"})',
        eval_time: `${scrapes.length * minutesPerScrape - 1}m`,
        exp_samples: expected.map((labels) => ({
          labels: `{${Object.entries(labels)
            .map(([name, value]) => `${name}="${value}"`)
            .join(',')}}`,
          value: 1,
        })),
      },
    ],
  };
  const directory = await mkdtemp(join(tmpdir(), 'commitbridge-promtool-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const file = join(directory, 'test.yaml');
  await writeFile(file, stringify({ rule_files: [resolve('deploy/prometheus/alerts.yaml')], tests: [test] }));
  await runTool(await installPromtool(), ['test', 'rules', file], { purpose: 'The test of the alerts' });
}
