// Keeps the output of a suite or a preparation in a file, so that a passing run prints little.
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { withSink } from './run.mjs';
import { root } from './setup.mjs';

export const resultsDir = join(root, 'test-results');
const linesShown = 120;

/**
 * If the run is interrupted, the last lines of these logs show what hung.
 * @type {Set<Log>}
 */
const unfinished = new Set();
process.on('exit', () => unfinished.forEach((log) => log.printEnd()));

export class Log {
  cpuSeconds = 0;
  niceness = 0;

  /**
   * @param {string} name
   * @param {Record<string, string>} env variables for the commands that write to this log
   */
  constructor(name, env) {
    this.file = join(resultsDir, `${name.replaceAll('/', '-')}.log`);
    this.env = { NO_COLOR: '1', ...env };
    mkdirSync(resultsDir, { recursive: true });
    writeFileSync(this.file, '');
  }

  /**
   * Runs `work`, and records the output of its commands. After the time limit, kills the commands and throws.
   * @template T
   * @param {() => Promise<T>} work
   * @param {number} limitMinutes
   * @returns {Promise<T>}
   */
  async record(work, limitMinutes) {
    this.signal = AbortSignal.timeout(Math.round(limitMinutes * 60_000));
    unfinished.add(this);
    const [result] = await Promise.allSettled([withSink(this, async () => work())]);
    unfinished.delete(this);
    if (this.signal.aborted) throw new Error(`killed after ${limitMinutes} minutes`);
    if (result.status === 'rejected') throw result.reason;
    return result.value;
  }

  /** @param {string} text */
  write(text) {
    appendFileSync(this.file, text);
  }

  printEnd() {
    const lines = readFileSync(this.file, 'utf8').trimEnd().split('\n').slice(-linesShown);
    console.log(`\n=== The end of ${relative(root, this.file)}\n${lines.join('\n')}\n===`);
  }
}
