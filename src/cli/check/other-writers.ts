import type { Config, RootConfig } from '../../config/config.js';
import { formatUri } from '../../core/uri.js';
import type { ObjectStore } from '../../ports/object-store.js';
import { OtherStagings } from '../../staging/other-stagings.js';
import type { Outcome } from './findings.js';

/** Looks for the staging roots that other writers of a root may use. */
export async function checkOtherWriters(
  { roots }: Config,
  root: RootConfig,
  stores: ReadonlyMap<string, ObjectStore>,
): Promise<Outcome[]> {
  const unseen: string[] = [];
  const others = new OtherStagings(roots, stores, (staging) => unseen.push(formatUri(staging)));
  const warnings = await others.warningsFor(root.location, true);
  const found = warnings.map((message): Outcome => ({ status: 'warn', message, weakness: 'otherStaging' }));
  if (unseen.length === 0 && root.isStagingGuessed !== true) return found;
  const message =
    unseen.length === 0
      ? 'the search for the staging root has failed, so the top of the bucket was checked. Run the check again.'
      : `could not list ${unseen.sort().join(' and ')}, where other writers may keep their job state.`;
  return [
    ...found,
    { status: 'skipped', message, gap: { what: 'other staging roots', hides: 'otherStaging' } },
  ];
}
