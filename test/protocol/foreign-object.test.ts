import { afterEach, describe, expect, it } from 'vitest';
import {
  bucket,
  closeAllDaemons,
  expectError,
  startMemoryDaemon,
  TestJob,
} from '../support/memory-daemon/index.js';

afterEach(closeAllDaemons);

describe.each([
  ['a job that writes only new keys', {}],
  ['a job that overwrites a file', { a: 'old' }],
])('the advice in a FOREIGN_OBJECT error ends %s', (_, old: Record<string, string>) => {
  it.each([
    ['an upload was aborted externally', 'aborted', /is gone.*abort\.pending\.uploads=false/],
    ['a task reported a wrong ETag', 'wrong-etag', /refuses the parts.*wrong part ETags/],
  ])('following the advice in the FOREIGN_OBJECT error ends the job if %s', async (_, fault, cause) => {
    const { app, client, memory } = await startMemoryDaemon();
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
    const token = /`commitbridge jobs repair (\S+)/.exec(message)?.[1];
    // AbortJob cannot roll back a job that overwrites, so its commit does that and needs no advice.
    expect(token).toBe('a' in old ? undefined : job.token);
    if (token !== undefined) await app.admin.repair(token, 'by the operator');

    expect(job.fact('outcome.json')).toMatchObject({ outcome: 'rolled-back' });
    expect([job.visible(), job.openUploads()]).toEqual([old, []]);
  });
});
