import { cpSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { repoRoot } from '../../support/servers/index.js';
import { start, startCommand, type Disk, type Variables } from '../lakes.js';

type Program = (source: string, table: string, mode: string, env: Variables) => ReturnType<typeof start>;

/** Programs that publish a directory without a shared daemon. The Python package is installed on the disk. */
export function programsOn(disk: Disk): Record<'publish' | 'Python', Program> {
  const pythonPath = join(disk.home, 'python');
  cpSync(join(repoRoot, 'clients/python/src'), pythonPath, {
    recursive: true,
    filter: (path) => !path.endsWith('/bundle'),
  });
  symlinkSync(repoRoot, join(pythonPath, 'commitbridge/bundle'));
  const python = join(repoRoot, '.cache/python-package-venv/bin/python');
  const script = join(repoRoot, 'test/node/reruns/publish.py');
  return {
    publish: (source, table, mode, env) => startCommand(['publish', source, table, '--mode', mode], env),
    Python: (source, table, mode, env) =>
      start(python, [script, source, table, mode], { ...env, PYTHONPATH: pythonPath }),
  };
}
