import type { Config, RootConfig } from '../../config/config.js';
import { guarantees, weaknesses, type Weakness } from '../../core/guarantees.js';
import type { ObjectStore } from '../../ports/object-store.js';
import { subjectOf, type Finding } from './findings.js';

/**
 * Returns one line per guarantee. Each has the format of a finding and the status `ok`, because released
 * scripts parse every line, and may fail on any other status.
 */
export function guaranteeTable(
  config: Config,
  root: RootConfig,
  stores: ReadonlyMap<string, ObjectStore>,
  findings: readonly Finding[],
): Finding[] {
  const found = new Set([...configured(config, root, stores), ...findings.map(({ weakness }) => weakness)]);
  const gaps = findings.flatMap(({ gap }) => gap ?? []);
  const line = { subject: subjectOf(root), status: 'ok' } as const;
  const lines = guarantees.map(({ id, title, weakenedBy }) => {
    const causes = weakenedBy.filter((name) => found.has(name)).map((name) => weaknesses[name].cause);
    const open = gaps.filter(({ hides }) => hides === undefined || weakenedBy.includes(hides));
    const notTested = [...new Set(open.map(({ what }) => what))];
    return { ...line, check: id, message: verdict(title, causes, notTested), weakenedBy: causes, notTested };
  });
  if (lines.every(({ weakenedBy, notTested }) => weakenedBy.length + notTested.length === 0)) return lines;
  const message = 'docs/reference/guarantees.md says what each cause can do.';
  return [...lines, { ...line, check: 'guarantees', message }];
}

function verdict(title: string, causes: readonly string[], notTested: readonly string[]): string {
  const open = notTested.length === 0 ? '' : ` (not tested: ${notTested.join(', ')})`;
  if (causes.length > 0) return `weaker  ${title} (${causes.join(', ')})${open}`;
  return `${open === '' ? 'holds  ' : 'unknown'} ${title}${open}`;
}

/** A daemon looks for dead commits at least once a minute, and G7 promises five. */
const maxRecoveryMs = 4 * 60_000;

/** The weaknesses that need no probe. */
function* configured(
  { recovery, stores: configs }: Config,
  { location, staging, store, stagingStore = store }: RootConfig,
  stores: ReadonlyMap<string, ObjectStore>,
): Generator<Weakness> {
  if ([store, stagingStore].some((name) => stores.get(name)?.capabilities.presign === false))
    yield 'noPresign';
  if (stores.get(store)?.capabilities.dearConditionalComplete === true) yield 'conditionalComplete';
  if (location.scheme === 'file') yield 'disk';
  else if (staging.scheme === 'file') yield 'stateOnDisk';
  const used = [store, stagingStore].map((name) => configs.get(name));
  if (used.some((each) => each?.type === 'file' && !each.fsync)) yield 'noFsync';
  if (!recovery.enabled) yield 'noRecovery';
  else if (recovery.afterMs > maxRecoveryMs) yield 'lateRecovery';
}
