import { join } from 'node:path';
import { version } from '../../../src/wiring/version.js';
import { repoRoot } from '../servers/index.js';

/** The path of Commitbridge's jar, which scripts/lib/setup.mjs builds. */
export const bundleJar = join(repoRoot, `.cache/bundle/commitbridge-hadoop-${version}.jar`);
