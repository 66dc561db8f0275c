import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { bundleJar } from '../../support/java/bundle-jar.js';
import { routes, startFlippingLake, type FlippingLake } from '../../support/bit-flips/flipping-lake.js';
import { Gateway } from '../../support/hadoop/index.js';

// This Hadoop has only the S3A connector. DamagedPartsTest in java-shim covers Cloud Storage and OSS.
const s3Routes = routes.filter(({ destination }) => destination.startsWith('s3://'));

describe('a MapReduce job behind a proxy that flips one bit', () => {
  let lake: FlippingLake;
  let gateway: Gateway;
  beforeAll(async () => {
    lake = await startFlippingLake();
    const conf = { 'commitbridge.endpoints': lake.daemon };
    gateway = await Gateway.create({ bundleJar, s3: lake.s3, conf });
  });
  afterAll(async () => {
    await lake.stop();
    await gateway.remove();
  });

  it.each(s3Routes)(
    'a MapReduce job publishes the correct file although a proxy flips one bit in transit (upload path: $word)',
    async ({ word, count, destination }) => {
      const input = join(gateway.home, word);
      await writeFile(input, word.repeat(count));
      const output = destination.replace('s3:', 's3a:');
      const program = await gateway.startJar('mapreduce-examples', ['wordcount', `file://${input}`, output]);
      const result = await program.result;

      expect(result.exitCode, result.output).toBe(0);
      expect(lake.wasFlipped(word)).toBe(true);
      const published = await lake.read(`${destination}/part-r-00000`);
      expect(Buffer.from(`${word.repeat(count)}\t1\n`).equals(published!)).toBe(true);
    },
  );
});
