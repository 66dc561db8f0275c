import { expect, it } from 'vitest';
import { written } from '../s3-scene.js';
import { commitSlowly, files, requestTimeoutMs } from './slow-complete-scene.js';

it.each([1, 2])(
  'a Complete that is silent for longer than timeouts.request commits with %i address(es), while other connections are reset',
  async (addresses) => {
    const { nodes, newJob, job, seen, commit } = await commitSlowly(addresses);
    nodes[0].reset('idle');
    // With a second address, no new connection to the first has to succeed.
    nodes[0].resets = addresses === 1 ? 3 : Infinity;
    await written(newJob(), { other: 'row' });
    expect(addresses === 1 ? nodes[0].resets === 0 : nodes[1].served > 0).toBe(true);
    // The silence is the input of this test.
    await new Promise((resolve) => setTimeout(resolve, 1.5 * requestTimeoutMs));
    seen.release();
    expect([await commit, seen.completes, job.visible()]).toEqual(['committed', 1, files]);
  },
);
