import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runJob, type JobOptions } from '../../src/index.js';
import {
  routes,
  startFlippingLake,
  toAws,
  toStore,
  type FlippingLake,
  type Route,
} from '../support/bit-flips/flipping-lake.js';

type Access = (lake: FlippingLake, destination: string) => JobOptions;

const throughDaemon: Access = ({ daemon }) => ({ daemon });
const withoutDaemon: Access = ({ stores }, destination) => ({
  store: { 's3:': stores.s3, 'gs:': stores.gcs, 'oss:': stores.oss }[new URL(destination).protocol],
});

describe.each<[string, readonly Route[], Access]>([
  ['a file that goes through a daemon', [...routes, ...toAws], throughDaemon],
  ['a part that goes to the store without a daemon', toStore, withoutDaemon],
  [
    'an inline file that goes to the store without a daemon',
    toStore.map((route) => ({ ...route, count: 101 })),
    withoutDaemon,
  ],
])('%s', (_name, chosen, access) => {
  let lake: FlippingLake;
  beforeAll(async () => {
    lake = await startFlippingLake();
  });
  afterAll(() => lake.stop());

  it.each(chosen)(
    'a file is published intact to $destination even if a bit flips in transit',
    async (route) => {
      const { word, count, destination, signings } = route;
      const before = await lake.signings();
      const content = Buffer.from(word.repeat(count));
      await runJob(destination, access(lake, destination), (job) => job.writeFile('file', content));
      if (signings !== undefined) expect((await lake.signings()) - before).toBe(signings);
      expect(lake.wasFlipped(word)).toBe(true);
      expect(content.equals((await lake.read(`${destination}/file`)) ?? Buffer.alloc(0))).toBe(true);
    },
  );
});
