import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { StoreError } from '../../../src/ports/object-store.js';
import type { Engine } from '../../proof/programs/engine.js';
import { cacheDir, installOnce } from '../servers/index.js';
import { unpackRelease } from './releases.js';

const modules = [
  'app/app.ts',
  'app/gc/maintenance.ts',
  'client/engine-connection.ts',
  'ports/store-error.ts',
  'wiring/gc-shares.ts',
];

/** Loads the engine of a release into this process, so that it can run in a simulation. */
export async function loadEngine(commit: string): Promise<Engine> {
  const home = await installOnce(join(cacheDir, `engine-${commit}`), modules.join(), async (cwd) => {
    await unpackRelease(commit, cwd, 'src');
    const contents = modules
      .filter((path) => existsSync(join(cwd, 'src', path)))
      .map((path) => `export * from './src/${path}';`)
      .join('\n');
    const outfile = join(cwd, 'engine.mjs');
    const options = { bundle: true, platform: 'node', format: 'esm', packages: 'external' } as const;
    await build({ ...options, stdin: { contents, resolveDir: cwd }, outfile });
  });
  const engine = (await import(pathToFileURL(join(home, 'engine.mjs')).href)) as Engine & {
    StoreError: typeof StoreError;
  };
  // The simulated store throws errors of today's class.
  const isError = (error: unknown): boolean =>
    error instanceof StoreError ||
    Object.prototype.isPrototypeOf.call(engine.StoreError.prototype, error as object);
  Object.defineProperty(engine.StoreError, Symbol.hasInstance, { value: isError, configurable: true });
  return engine;
}
