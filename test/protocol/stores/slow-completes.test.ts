import { expect, it } from 'vitest';
import { commitSlowly, files } from './slow-complete-scene.js';

it.each(['a reset', 500, 503, 504] as const)(
  'a commit waits for the object if its Complete ended in %s, and the retry gets NoSuchUpload',
  async (end) => {
    const { nodes, job, seen, commit } = await commitSlowly(1);
    let result: string | undefined;
    void commit.then((ended) => (result = ended));
    if (end === 'a reset') nodes[0].reset('busy');
    else nodes[0].giveUp(end);
    await expect.poll(() => result ?? (seen.headsAfterRetry > 3 || undefined)).toBeDefined();
    seen.release();
    expect([await commit, job.visible()]).toEqual(['committed', files]);
  },
);
