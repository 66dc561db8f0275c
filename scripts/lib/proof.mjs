import { randomUUID } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { root } from './setup.mjs';

/** These options need the unbundled sources, because they read files relative to the code or print source locations. */
const fromSources = ['--real', '--mutate', '--replay'];

/** @type {string[]} */
const bundles = [];
process.once('exit', () => {
  for (const file of bundles) rmSync(file, { force: true });
});

/**
 * Returns the `node` arguments that run test/proof/run.ts. The dependencies must already be installed. A long run
 * allocates hundreds of millions of short-lived objects. V8's default young generation makes it up to a tenth slower,
 * so its size is raised. tsx makes it up to a sixth slower by naming every closure, so the proof is bundled first.
 * @param {string[]} args
 */
export async function proofProgram(args) {
  const nodeArgs = ['--max-semi-space-size=64'];
  if (args.some((arg) => fromSources.some((option) => arg.startsWith(option))))
    return [...nodeArgs, '--import', 'tsx', 'test/proof/run.ts', ...args];
  const { context, outfile } = await proofBundler();
  await context.rebuild().finally(() => context.dispose());
  return [...nodeArgs, outfile, ...args];
}

/**
 * Prepares to bundle the proof into a file that no concurrent proof uses, and that is removed when this process exits.
 * The file is inside the checkout, so that it finds node_modules.
 * @param {import('esbuild').Plugin[]} plugins
 */
export async function proofBundler(plugins = []) {
  const esbuild = await import('esbuild');
  const outfile = join(root, `test-results/proof-${randomUUID()}.mjs`);
  bundles.push(outfile);
  const context = await esbuild.context({
    entryPoints: [join(root, 'test/proof/run.ts')],
    outfile,
    bundle: true,
    packages: 'external',
    // These run only from the sources. Bundling them would load gRPC and the AWS SDK at every start.
    external: ['./real.js', './mutate.js'],
    platform: 'node',
    target: 'node20.19',
    format: 'esm',
    logLevel: 'error',
    plugins,
  });
  return { context, outfile };
}
