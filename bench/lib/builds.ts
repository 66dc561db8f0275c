import { buildRelease, buildReleaseJar } from '../../test/support/daemon/releases.js';
import { bundleJar } from '../../test/support/java/bundle-jar.js';

/** A daemon and a jar that belong together. */
export interface Build {
  /** The daemon's `main.js`. By default it is that of this checkout. */
  readonly main: string | undefined;
  readonly jar: string;
}

export const thisCheckout: Build = { main: undefined, jar: bundleJar };

export async function buildOf(commit: string): Promise<Build> {
  return { main: await buildRelease(commit), jar: await buildReleaseJar(commit) };
}
