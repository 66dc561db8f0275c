import type { Span, TracedRequest } from './sink.js';

// A timeline shows one run as the store saw it, in milliseconds. Dots mark requests that outlasted their phase. The
// store cannot tell who waits for a request, so the longest chain is an upper limit for the round trips.

const barColumns = 50;

/** The first match names a key. */
const subjects: readonly (readonly [pattern: RegExp, name: string])[] = [
  [/\/opened\/.*-tasks-|\/tasks\//, 'task records'],
  [/\/opened\//, 'ledger'],
  [/\/claims\//, 'claim'],
  [/\/\.queue\//, 'queue'],
  [/\/\.changes\//, 'change record'],
  [/\/~history\//, 'history'],
  [/\/plan-/, 'plan'],
  [/\/job\.json$/, 'job'],
  [/\/decision\.json$/, 'decision'],
  [/\/outcome\.json$/, 'outcome'],
  [/probe/, 'store check'],
  [/^\.commitbridge\//, 'job state'],
  [/_SUCCESS/, '_SUCCESS'],
  [/\.parquet$/, 'file'],
  [/__magic|_temporary/, 'work directory'],
  [/./, 'table'],
];

/** Draws the requests that started during a phase. */
export function drawPhase(title: string, phase: Span, all: readonly TracedRequest[]): string[] {
  const requests = all.filter(({ start }) => start >= phase.start && start < phase.end);
  const ms = phase.end - phase.start;
  const column = (time: number): number => Math.floor((barColumns * (time - phase.start)) / ms);
  const lines = merge(requests).map(({ label, count, start, end }) => {
    const width = Math.max(1, column(Math.min(end, phase.end)) - column(start));
    const bar = ' '.repeat(column(start)) + (end > phase.end ? '.' : '#').repeat(width);
    const span = `${start - phase.start}–${end - phase.start}`;
    return `${span.padStart(12)} |${bar.padEnd(barColumns)}| ${label}${count > 1 ? ` × ${count}` : ''}`;
  });
  const chain = longestChain(requests.filter(({ end }) => end <= phase.end));
  return [`${title}: ${ms} ms, longest chain of requests: ${chain}`, ...lines];
}

interface Bar {
  readonly label: string;
  readonly start: number;
  end: number;
  count: number;
}

/** Overlapping requests of one kind and subject share a bar. */
function merge(requests: readonly TracedRequest[]): Bar[] {
  const bars: Bar[] = [];
  for (const { kind, key, start, end } of [...requests].sort((a, b) => a.start - b.start)) {
    const label = `${kind} ${subjects.find(([pattern]) => pattern.test(key))?.[1] ?? 'keys'}`;
    const bar = bars.findLast((each) => each.label === label && each.end > start);
    if (bar === undefined) bars.push({ label, start, end, count: 1 });
    else Object.assign(bar, { end: Math.max(bar.end, end), count: bar.count + 1 });
  }
  return bars;
}

/** The most requests of which no two overlap. The caller cannot have waited for more rounds than that. */
function longestChain(requests: readonly Span[]): number {
  const chain: Span[] = [];
  for (const request of [...requests].sort((a, b) => a.end - b.end))
    if (request.start >= (chain.at(-1)?.end ?? -Infinity)) chain.push(request);
  return chain.length;
}
