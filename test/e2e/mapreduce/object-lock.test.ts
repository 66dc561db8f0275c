import { expect, it, onTestFinished } from 'vitest';
import { Stage } from './stage.js';
import { versions } from './versions.js';

it.each(versions())(
  'Hadoop %s: a job with default settings commits on a bucket with versioning and Object Lock',
  async (version) => {
    const stage = await Stage.start({ version, aws: { objectLock: true } });
    onTestFinished(() => stage.stop());

    await stage.write('mapreduce', 'locked', { 'it.maps': 2, 'it.rows': 5_000, 'mapreduce.job.reduces': 0 });

    await stage.expectOneCopy('locked', 2, 10_000, 'm');
    const parts = stage.observer.select({ kind: 'part', key: /^locked\/part-/ });
    expect(parts.map(({ status }) => status)).toEqual([200, 200]);
    await stage.expectNothingLeft('locked');
  },
);
