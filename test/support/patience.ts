/**
 * The longest that a test waits for anything, such as a server's start or a job step. Suites run in
 * parallel, so the limit is long enough that only a hang reaches it. It is shorter than Vitest's own timeout, which
 * would fail the test without showing any output.
 */
export const patienceMs = 600_000;

/**
 * The longest that a test polls for a state, such as the end of a cleanup. The longest timer that a daemon may have to
 * wait for is 150 seconds.
 */
export const pollingMs = 240_000;
