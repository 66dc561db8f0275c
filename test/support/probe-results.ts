import { probeResultPrefix } from '../../src/core/layout/staging-layout.js';

/** Leaves out the one object that a daemon stores even if it runs no job. */
export function withoutProbeResults<T extends { readonly key: string }>(objects: readonly T[]): T[] {
  return objects.filter(({ key }) => !key.includes(`/jobs/${probeResultPrefix}`));
}
