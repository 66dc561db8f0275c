import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import type { JobsAdmin } from '../../../src/cli/app.js';
import { repairJob } from '../../../src/cli/jobs/repair-job.js';
import { StoreError } from '../../../src/ports/object-store.js';
import type { Settings } from '../../support/daemon/served-daemon.js';
import { bucket } from '../../support/memory-daemon/index.js';
import { Refusal, type S3Double } from '../../support/s3-double/index.js';
import { VirtualClock } from '../../unit/adapters/virtual-clock.js';
import { replace, S3Scene, startDouble, written } from '../s3-scene.js';

const protectedBy = (key: string, acl: string): Settings => ({
  COMMITBRIDGE_STORES_MAIN_ENCRYPTION_MODE: 'aws:kms',
  COMMITBRIDGE_STORES_MAIN_ENCRYPTION_KMS_KEY_ID: key,
  COMMITBRIDGE_STORES_MAIN_ACL: acl,
});

/** Leaves an overwrite that has published its file, but may not delete the old one. */
async function stuckOverwrite(settings: Settings): Promise<S3Double> {
  const double = await startDouble();
  await double.memory.put({ bucket, key: 't/old' }, Buffer.from('old'), {});
  const newJob = await new S3Scene(double, {}, settings).serve();
  const job = await written(
    newJob({ token: 'stuck', destination: `s3a://${bucket}/t` }),
    { a: 'a' },
    replace,
  );
  double.options.before = ({ kind, key }) => {
    if (kind === 'delete' && key === 't/old') throw new Refusal(403, 'AccessDenied');
  };
  await expect(job.commit()).rejects.toThrow(/denied/);
  return double;
}

it.each([
  [protectedBy('own', 'private'), {}, ['own', 'private']],
  [protectedBy('own', 'private'), protectedBy('other', 'public-read'), ['own', 'private']],
  [{}, protectedBy('other', 'public-read'), [undefined, undefined]],
])('a job with %j that is finished with %j sends the headers %j', async (ofWriter, ofOther, expected) => {
  const double = await stuckOverwrite(ofWriter);
  const sent: unknown[] = [];
  double.options.before = ({ kind, key, headers }) => {
    if (kind === 'put' && key === 't/_SUCCESS')
      sent.push(headers['x-amz-server-side-encryption-aws-kms-key-id'], headers['x-amz-acl']);
  };
  expect(await new S3Scene(double, {}, ofOther).run('jobs', 'repair', 'stuck')).toMatchObject({ code: 0 });
  expect(sent).toEqual(expected);
});

it('a job whose key the policy no longer allows is finished with the new key', async () => {
  const double = await stuckOverwrite(protectedBy('old', 'private'));
  double.options.before = ({ kind, key, headers }) => {
    if (
      kind === 'put' &&
      key.startsWith('t/') &&
      headers['x-amz-server-side-encryption-aws-kms-key-id'] !== 'new'
    )
      throw new Refusal(403, 'AccessDenied');
  };
  const scene = new S3Scene(double, {}, protectedBy('new', 'private'));
  const { stdout, stderr } = await scene.run('jobs', 'repair', 'stuck', '--json');
  expect([JSON.parse(stdout), stderr]).toMatchObject([{ state: 'done' }, '']);
});

it("`jobs repair` names the caller's rights before it reports a table that it has given up", async () => {
  const double = await stuckOverwrite({});
  const { code, stdout, stderr } = await new S3Scene(double).run('jobs', 'repair', 'stuck', '--json');
  expect([code, JSON.parse(stdout)]).toMatchObject([0, { state: 'left' }]);
  expect(stderr).toMatch(/Your own rights may be the cause.*is damaged/s);
});

it('at a terminal, `jobs repair` leaves time to interrupt it before it overrules a denial', async () => {
  const overruling: boolean[] = [];
  const repair: JobsAdmin['repair'] = (token, { overrulesDenials }) => {
    overruling.push(overrulesDenials);
    if (!overrulesDenials) return Promise.reject(new StoreError('access-denied', 'Access Denied'));
    return Promise.resolve({ token, jobAttempt: 0, state: 'left', destination: '' });
  };
  const clock = new VirtualClock();
  const io = { env: {}, stdout: new PassThrough(), stderr: new PassThrough(), isTerminal: true };
  const repaired = repairJob({ jobs: { repair } as JobsAdmin, clock }, 'stuck', false, io);
  await clock.advance(14_000);
  expect([overruling, String(io.stderr.read())]).toEqual([[false], expect.stringContaining('Ctrl-C')]);
  await clock.advance(2_000);
  expect(await repaired).toMatchObject({ state: 'left' });
});
