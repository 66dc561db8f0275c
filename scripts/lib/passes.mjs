// Remembers the suites that have passed, so that an interrupted release run can resume.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { withFailure } from './counts.mjs';

/** @typedef {import('./report.mjs').Result} Result */

/** A pass counts only for the same files, Node version and test variables, which include the seed and the depth. */
export class Passes {
  /** @param {string} checkout */
  constructor(checkout) {
    this.checkout = checkout;
    this.tree = treeOf(checkout);
    const variables = Object.entries(process.env)
      .map((entry) => entry.join('='))
      .filter((entry) => entry.startsWith('COMMITBRIDGE_TEST_'));
    const key = JSON.stringify([this.tree, process.version, variables.sort()]);
    this.directory = join(checkout, '.cache/passes', createHash('sha256').update(key).digest('hex'));
  }

  /** @type {(name: string) => Result | undefined} */
  find(name) {
    const file = this.#fileOf(name);
    if (!existsSync(file)) return undefined;
    const result = JSON.parse(readFileSync(file, 'utf8'));
    result.counts.notes.push('This pass is from an earlier run on the same files.');
    return result;
  }

  /**
   * Stores the result if it is a pass. If a file has changed, nobody knows which version was tested, so the suite fails.
   * @type {(result: Result) => Result}
   */
  record(result) {
    if (result.counts.failed > 0) return result;
    if (treeOf(this.checkout) !== this.tree) {
      const failure = 'the checkout changed during the run; see `git status`, and run the command again';
      return { ...result, counts: withFailure(result.counts, failure) };
    }
    const file = this.#fileOf(result.name);
    mkdirSync(this.directory, { recursive: true });
    writeFileSync(`${file}.new`, JSON.stringify(result));
    renameSync(`${file}.new`, file);
    return result;
  }

  /** @type {(name: string) => string} */
  #fileOf(name) {
    return join(this.directory, `${encodeURIComponent(name)}.json`);
  }
}

/**
 * Returns git's hash of all files that are not ignored, including uncommitted ones. The user's index is not touched.
 * @type {(cwd: string) => string}
 */
function treeOf(cwd) {
  const scratch = mkdtempSync(join(tmpdir(), 'commitbridge-index-'));
  const env = { ...process.env, GIT_INDEX_FILE: join(scratch, 'index') };
  try {
    execFileSync('git', ['add', '--all'], { cwd, env });
    return execFileSync('git', ['write-tree'], { cwd, env, encoding: 'utf8' }).trim();
  } catch (cause) {
    throw new Error('Cannot identify the tested files, because git failed. Run this in a clone.', { cause });
  } finally {
    rmSync(scratch, { recursive: true });
  }
}
