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

/** @returns {number} 0 outside a git checkout */
function seedOfCommit() {
  const cwd = new URL('.', import.meta.url);
  const { status, stdout } = spawnSync('git', ['rev-parse', 'HEAD'], { cwd, encoding: 'utf8' });
  return status === 0 ? Number.parseInt(stdout.slice(0, 7), 16) : 0;
}
