import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { runJob } from '../../../src/index.js';
import { startServed } from '../../support/daemon/served-daemon.js';
import { bucket } from '../../support/memory-daemon/index.js';
import { Refusal, S3Double } from '../../support/s3-double/index.js';
import { storeSettings } from '../s3-scene.js';

const cases = readFileSync('test/clients/retry/parts.txt', 'utf8').match(/^\d.*/gm)!;
const refusals = new Map<string, Refusal[]>();
let double: S3Double;
let daemon: Awaited<ReturnType<typeof startServed>>;

beforeAll(async () => {
  double = await S3Double.start({
    buckets: [bucket],
    before({ kind, key }) {
      const refusal = kind === 'part' ? refusals.get(key)?.pop() : undefined;
      if (refusal !== undefined) throw refusal;
    },
  });
  daemon = await startServed({
    ...storeSettings('main', double),
    COMMITBRIDGE_ROOTS: JSON.stringify([{ uri: `s3://${bucket}/`, store: 'main' }]),
  });
});
afterAll(() => daemon.stop().then(() => double.stop()));

it.concurrent.each(cases)('the Node library follows the contract for a part: %s', async (line) => {
  const [status, code = '', times, result] = line.split(' ');
  const table = line.replaceAll(' ', '-');
  const answers = Array.from({ length: Number(times) }, () => new Refusal(Number(status), code));
  refusals.set(`${table}/file`, answers);
  const outcome = await runJob(`s3://${bucket}/${table}`, { daemon: daemon.address }, (job) =>
    job.writeFile('file', Buffer.alloc(20_000)),
  ).then(
    () => 'stored',
    () => 'failed',
  );
  expect([outcome, answers.length]).toEqual([result, 0]);
});

it.each([[{ endpoints: ['127.0.0.1:1'] }], [['127.0.0.1:1']], [{}], [null]])(
  'the Node library explains what is wrong with the daemon %j',
  async (given) => {
    await expect(runJob('s3://lake/t', { daemon: given as never }, () => undefined)).rejects.toMatchObject({
      reason: 'INVALID_FIELD',
      message: expect.stringContaining('separated by commas'),
    });
  },
);
