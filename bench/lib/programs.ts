import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheDir, repoRoot } from '../../test/support/servers/index.js';
import { runTool } from '../../test/support/servers/run-tool.js';

const directory = join(cacheDir, 'bench');

type Program = 'sink' | 'complete' | 'ceiling';

/** Compiles the programs in `bench/go` and returns their paths. Go caches the build. */
export async function buildPrograms(): Promise<Record<Program, string>> {
  await mkdir(directory, { recursive: true });
  await runTool('go', ['build', '-o', `${directory}/`, './...'], {
    purpose: 'the benchmarks’ sink and clients',
    cwd: join(repoRoot, 'bench/go'),
  });
  const at = (name: Program): string => join(directory, name);
  return { sink: at('sink'), complete: at('complete'), ceiling: at('ceiling') };
}
