import { expect, it } from 'vitest';
import { bucket, expectError } from '../../support/memory-daemon/index.js';
import { Refusal, type S3Double } from '../../support/s3-double/index.js';
import { replace, S3Scene, startDouble } from '../s3-scene.js';

const ofEveryRequest =
  /^(host|authorization|content-length|connection|user-agent|accept.*|sec-.*|x-amz-date|x-amz-content-sha256)$/;

/** Takes the writes from the log, each as its kind, form of signature and headers. An unsigned header has a `!`. */
function takeShapes({ log }: S3Double): string[] {
  const writes = log.splice(0).filter(({ method }) => method !== 'GET' && method !== 'HEAD');
  const shapes = writes.map(({ kind, isPresigned, headers, signedHeaders }) => {
    const names = Object.keys(headers).filter((name) => !ofEveryRequest.test(name));
    const marked = names.sort().map((name) => (signedHeaders.includes(name) ? name : `!${name}`));
    return [kind, isPresigned ? 'by URL' : 'by header', ...marked].join(' ');
  });
  return [...new Set(shapes)];
}

it.each([{ objectLock: false }, { objectLock: true }])(
  'the probe and `check` send every shape of write that jobs send (Object Lock: $objectLock)',
  async (options) => {
    const double = await startDouble(options);
    const scene = new S3Scene(double);
    await scene.run('check');
    const ofCheck = takeShapes(double);
    const newJob = await scene.serve();
    const first = newJob();
    await first.setup();
    const ofProbe = takeShapes(double);

    const { destination } = first;
    for (const [index, job] of [first, newJob({ destination })].entries()) {
      if (job !== first) await job.setup(replace);
      await job.runTask(0, { same: 'rows', [`only-${index}`]: 'rows' });
      const names = { job: job.ref, attempt: { task: 'm-000001', attemptNumber: 0, attemptId: 'inline' } };
      await job.client.commitTask(names, [
        { inline: { uri: `${destination}/small`, content: Buffer.from('row') } },
      ]);
      await job.commit();
    }
    const ofJobs = takeShapes(double);

    expect(ofJobs).toContain(`part by URL ${options.objectLock ? 'content-md5' : 'x-amz-checksum-crc32'}`);
    const missingIn = (sent: string[]): string[] => ofJobs.filter((shape) => !sent.includes(shape));
    expect(missingIn(ofCheck)).toEqual([]);
    // This request only removes records, and the daemon falls back to single deletes.
    expect(missingIn([...ofProbe, 'delete_many by header content-md5 content-type'])).toEqual([]);
  },
);

it('a store that rejects the signed PUTs of a commit fails SetupJob, until it accepts them', async () => {
  const double = await startDouble({
    before: ({ kind, query }) => {
      if (kind === 'put' && query.has('X-Amz-Signature')) throw new Refusal(403, 'AccessDenied');
    },
  });
  const job = (await new S3Scene(double).serve())();
  await expectError(job.setup(), 'STORE_ACCESS_DENIED', /a commit needs signed URLs/);

  // Now each PUT takes effect, but its first response is an error.
  const written = new Set<string>();
  double.options.before = undefined;
  double.options.after = ({ kind, key, query }) => {
    if (kind !== 'put' || !query.has('X-Amz-Signature') || written.has(key)) return;
    written.add(key);
    throw new Refusal(500, 'InternalError');
  };
  await job.setup();
  expect([...written].map((key) => double.memory.peek({ bucket, key }))).toEqual([undefined, undefined]);
});
