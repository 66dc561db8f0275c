import { stagedName, type Root } from './roots.js';

/** Returns one root per distinct staging root. Several roots may share a staging root. */
export function stagingRoots(roots: readonly Root[]): Root[] {
  const seen = new Map<string, Root>();
  for (const root of roots) {
    const name = stagedName(root, root.staging.key);
    if (!seen.has(name)) seen.set(name, root);
  }
  return [...seen.values()];
}
