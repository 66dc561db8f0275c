import { afterEach, describe, expect, it } from 'vitest';
import {
  bucket,
  closeAllDaemons,
  expectError,
  startMemoryDaemon,
  TestJob,
} from '../../support/memory-daemon/index.js';

afterEach(closeAllDaemons);

describe.each([
  ['a job that writes only new keys', {}],
  ['a job that overwrites a file', { a: 'old' }],
])('a FOREIGN_OBJECT error in %s', (_, old: Record<string, string>) => {
  it.each([
    ['an upload was aborted externally', 'aborted', /is gone.*abort\.pending\.uploads=false/],
    ['a task reported a wrong ETag', 'wrong-etag', /refuses the parts.*wrong part ETags/],
  ])('the job is rolled back without an operator if %s', async (_, fault, cause) => {
    const { client, memory } = await startMemoryDaemon();
    const job = new TestJob(client, memory, { destination: `s3a://${bucket}/t` });
    for (const [name, content] of Object.entries(old))
      await memory.put({ bucket, key: `t/${name}` }, Buffer.from(content), {});
    await job.setup();
    const attempt = job.attempt(0);
    const file = await attempt.write('a', 'new');
    const etag = fault === 'wrong-etag' ? `"${'0'.repeat(32)}"` : file.parts![0]!.etag!;
    await attempt.commit([{ ...file, parts: [{ ...file.parts![0]!, etag }] }]);
    const upload = memory.uploads(bucket)[0]!;
    if (fault === 'aborted') await memory.abort(upload);

    const { message } = await expectError(job.commit(), 'FOREIGN_OBJECT', cause);
    expect(message).not.toContain('jobs repair');
    // AbortJob cannot roll back a job that overwrites, so its commit does that.
    if (!('a' in old)) await job.abort();

    expect(job.fact('outcome.json')).toMatchObject({ outcome: 'rolled-back' });
    expect([job.visible(), job.openUploads()]).toEqual([old, []]);
  });
});
