import { expect, it } from 'vitest';
import type { S3Double } from '../support/s3-double/index.js';
import { replace, S3Scene, startDouble } from './s3-scene.js';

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
    expect({ check: missingIn(ofCheck), probe: missingIn(ofProbe) }).toEqual({ check: [], probe: [] });
  },
);
