import { afterEach, describe, expect, it } from 'vitest';
import {
  closeAllDaemons,
  expectError,
  startMemoryDaemon,
  TestJob,
} from '../../support/memory-daemon/index.js';

afterEach(closeAllDaemons);

describe('a job with a token for each of two outputs', () => {
  it('in a job with two outputs, AbortJob from a restarted driver aborts only the output that it names', async () => {
    const { client, memory } = await startMemoryDaemon();
    const first = new TestJob(client, memory, { token: 'job', jobAttempt: 1 });
    const destination = `${first.destination}-second`;
    const second = new TestJob(client, memory, { token: 'job-second', jobAttempt: 1, destination });
    await first.setup();
    await second.setup();
    await first.runTask(0, { a: 'a' });
    await second.runTask(0, { b: 'b' });

    // The restarted driver has set nothing up, so it lists both tokens that this output may have.
    const tokens = ['job', 'job-second'];
    await new TestJob(client, memory, { tokens, jobAttempt: 2, destination }).abort();

    await expectError(second.commit(), 'JOB_ABORTED');
    await first.commit();
    expect(first.visible()).toEqual({ a: 'a' });
  });
});
