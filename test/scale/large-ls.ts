// Runs the built `commitbridge ls` on a million files, directly and through a daemon, and checks its peak memory.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { hash } from 'node:crypto';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { bucket, startMemoryDaemon } from '../support/memory-daemon/memory-daemon.js';
import { S3Double } from '../support/s3-double/index.js';

const files = 1_000_000;
const maxMB = 400;
const main = process.argv[2] ?? 'dist/main.js';
const reportPeak =
  'data:text/javascript,process.on("exit",()=>console.error("peak",process.resourceUsage().maxRSS))';

const double = await S3Double.start({ buckets: [bucket] });
const { memory } = double;
const list = memory.list.bind(memory);
memory.list = async (name, prefix, page) => {
  if (!prefix.startsWith('table/')) return list(name, prefix, page);
  if (page.delimiter === '/')
    return {
      objects: [],
      prefixes: Array.from({ length: files / 1_000 }, (_, day) => `table/day=${1_000 * day}/`),
    };
  const [, day] = /day=(\d+)/.exec(prefix) ?? [];
  const start = Number(day ?? page.continuation ?? 0);
  const objects = Array.from({ length: 1_000 }, (_, index) => ({
    key: `table/day=${start}/part-${index}-${hash('md5', String(start + index))}.c000.snappy.parquet`,
    etag: '"0"',
    sizeBytes: start + index,
    lastModifiedMs: Date.now(),
  }));
  const hasMore = day === undefined && start + 1_000 < files;
  return { objects, prefixes: [], ...(hasMore && { next: String(start + 1_000) }) };
};
double.objects.list = memory.list.bind(memory);
const daemon = await startMemoryDaemon({ memory });
const env = {
  AWS_ACCESS_KEY_ID: double.accessKey,
  AWS_SECRET_ACCESS_KEY: double.secretKey,
  AWS_REGION: double.region,
};

for (const options of [
  ['--endpoint-url', double.endpoint],
  ['--daemon', daemon.address, '--json'],
]) {
  const child = spawn(
    process.execPath,
    ['--import', reportPeak, main, 'ls', `s3://${bucket}/table`, ...options],
    { env },
  );
  const stderr = text(child.stderr);
  let [listed, last] = [0, ''];
  for await (const line of createInterface(child.stdout)) {
    assert.ok(line > last);
    [listed, last] = [listed + 1, line];
  }
  const peakMB = Math.round(Number(/peak (\d+)/.exec(await stderr)?.[1]) * 1.024e-3);
  console.log(`ls ${options[0]} printed ${listed} files with a peak of ${peakMB} MB`);
  assert.equal(listed, files, await stderr);
  assert.ok(peakMB < maxMB);
}
await Promise.all([daemon.close(), double.stop()]);
