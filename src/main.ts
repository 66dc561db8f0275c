#!/usr/bin/env node
import { fileURLToPath } from 'node:url';
import type * as CommandLine from './wiring/command-line.js';

// Ignore SIGHUP before loading anything else, so that closing the terminal kills neither the daemon nor a command whose
// output is redirected. `nohup` does not achieve this, because Node resets the signal handlers at startup.
const isDaemon = process.argv[2] === 'serve';
if (isDaemon || (!process.stdout.isTTY && !process.stderr.isTTY)) process.on('SIGHUP', () => undefined);

/** The URL of this file in `dist`. It is not defined in the sources or in the single executable. */
declare const distFileUrl: string | undefined;

void start();

async function start(): Promise<void> {
  if (isDaemon && typeof distFileUrl === 'string' && !process.sourceMapsEnabled) {
    const { loadWithCodeCache } = await import('./code-cache.js');
    const cached = loadWithCodeCache(fileURLToPath(new URL('serve.cjs', distFileUrl)));
    if (cached !== undefined) return (cached.exports as typeof CommandLine).main(cached.saveCache);
  }
  return (await import('./wiring/command-line.js')).main();
}
