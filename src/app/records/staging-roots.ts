import { formerRoots, stagedName, type Root } from './roots.js';

/** Returns one root per distinct staging root, former ones last. Several roots may share a staging root. */
export function stagingRoots(roots: readonly Root[]): Root[] {
  const seen = new Map<string, Root>();
  for (const root of [...roots, ...roots.flatMap(formerRoots)]) {
    const name = stagedName(root, root.staging.key);
    if (!seen.has(name)) seen.set(name, root);
  }
  return [...seen.values()];
}
