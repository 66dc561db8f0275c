import { spawnSync } from 'node:child_process';

/**
 * Returns the seed that rotates the samples of a test run. It is COMMITBRIDGE_TEST_SEED, or else the start of the
 * commit's hash. The result is stored in that variable, so that child processes use the same seed.
 * @returns {number}
 */
export function testSeed() {
  const text = (process.env.COMMITBRIDGE_TEST_SEED ??= String(seedOfCommit()));
  if (!/^\d{1,9}$/.test(text))
    throw new Error(`The seed of the tests is '${text}'. Use a whole number of at most nine digits.`);
  return Number(text);
}

/**
 * A fix changes the commit's hash, so CI would usually not repeat the shard that failed. The fix can name that shard.
 * @returns {string | undefined} the value of the commit's trailer `Test-Shard`
 */
export function shardNamedByCommit() {
  return ofCommit('%(trailers:key=Test-Shard,valueonly)') || undefined;
}

/** @returns {number} 0 outside a git checkout */
function seedOfCommit() {
  return Number.parseInt(ofCommit('%H').slice(0, 7) || '0', 16);
}

/** @type {(format: string) => string} */
function ofCommit(format) {
  const cwd = new URL('.', import.meta.url);
  const args = ['log', '-1', '--no-show-signature', `--format=${format}`];
  const { status, stdout } = spawnSync('git', args, { cwd, encoding: 'utf8' });
  return status === 0 ? stdout.trim() : '';
}
