import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { withPackageManager } from '../../../scripts/lib/file-lock.mjs';
import { runTool } from './run-tool.js';
import { unpackDebianPackages } from './system-packages.js';

const purpose = 'The test of the alerts, which found no promtool on the PATH,';

/** Returns the promtool on the PATH, or else unpacks Debian's. The Prometheus of conda-forge does not include it. */
export async function installPromtool(): Promise<string> {
  if (spawnSync('promtool', ['--version']).status === 0) return 'promtool';
  const search = (): Promise<string> =>
    runTool('apt-cache', ['search', '--names-only', '^(promtool|prometheus)$'], { purpose });
  // A fresh container has no package lists.
  const update = (): Promise<string> => runTool('apt-get', ['-q', 'update'], { purpose });
  const found = await withPackageManager('apt', async () => (await search()) || update().then(search));
  const name = /^promtool /m.test(found) ? 'promtool' : 'prometheus';
  return join(await unpackDebianPackages('promtool', [name], purpose), 'usr/bin/promtool');
}
