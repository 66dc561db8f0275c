// Remembers the suites that have passed, so that an interrupted release run can resume.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** @typedef {import('./report.mjs').Result} Result */

/** @returns {string[]} the settings of the tests, as NAME=VALUE */
export function testVariables() {
  return Object.entries(process.env)
    .map((entry) => entry.join('='))
    .filter((entry) => entry.startsWith('COMMITBRIDGE_TEST_'))
    .sort();
}

/** A pass counts only for the same files, Node version and test variables, which include the seed and the depth. */
export class Passes {
  /** @param {string} checkout */
  constructor(checkout) {
    this.checkout = checkout;
    this.tree = treeOf(checkout);
    const key = JSON.stringify([this.tree, process.version, testVariables()]);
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

  /** Throws if a file has changed, because nobody would know which version a suite has tested. */
  requireSameTree() {
    const args = ['diff', '--name-only', this.tree, treeOf(this.checkout)];
    const changed = execFileSync('git', args, { cwd: this.checkout, encoding: 'utf8' }).trim();
    if (changed !== '')
      throw new Error(
        `these files changed during the run; restore them to resume: ${changed.replaceAll('\n', ' ')}`,
      );
  }

  /** @param {Result} result is stored if it is a pass */
  record(result) {
    if (result.counts.failed > 0) return;
    this.requireSameTree();
    const file = this.#fileOf(result.name);
    mkdirSync(this.directory, { recursive: true });
    writeFileSync(`${file}.new`, JSON.stringify(result));
    renameSync(`${file}.new`, file);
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
