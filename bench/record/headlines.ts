/** A chart in `docs/`, and the sentence that introduces it in the README. */
export interface Headline {
  readonly file: string;
  readonly title: string;
  readonly sentence: string;
  readonly bars: readonly (readonly [name: string, seconds: number])[];
}

type Times = Readonly<Record<string, { readonly wall_s: number }>>;

const labels: Readonly<Record<string, string>> = {
  commitbridge: 'Commitbridge',
  magic: 'S3A magic committer',
  directory: 'S3A directory committer',
  partitioned: 'S3A partitioned committer',
};

export function factTable(result: unknown): Headline {
  const { partitions, latency_ms, cases } = result as {
    partitions: number;
    latency_ms: number;
    cases: { load: Times };
  };
  return {
    file: 'fact-table.svg',
    title: `Spark loads ${partitions.toLocaleString('en-US')} partitions at ${latency_ms} ms per request (less is better)`,
    sentence: `On a simulated store and with default settings, Commitbridge loaded a fact table in ${percentOfBestPeer(cases.load)}% of the time of the fastest tuned S3A committer:`,
    bars: barsOf(cases.load),
  };
}

function barsOf(times: Times): Headline['bars'] {
  return Object.entries(times)
    .map(([name, { wall_s }]) => [labels[name] ?? name, wall_s] as const)
    .sort(([, a], [, b]) => a - b);
}

function percentOfBestPeer(times: Times): number {
  const fastest = (isOurs: boolean): number =>
    barsOf(times).find(([label]) => label.startsWith('Commitbridge') === isOurs)?.[1] ?? NaN;
  return Math.round((100 * fastest(true)) / fastest(false));
}
