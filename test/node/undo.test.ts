import { CreateBucketCommand, PutBucketVersioningCommand } from '@aws-sdk/client-s3';
import { expect, it, onTestFinished } from 'vitest';
import { s3Client, startVersityGw } from '../support/servers/index.js';
import { Bucket, Disk, startCommand } from './lakes.js';

const disk = new Disk();
const bucket = new Bucket();

async function append(table: string, name: string): Promise<string> {
  const args = ['publish', disk.directoryWith({ [name]: 'rows' }), table, '--mode', 'append', '--json'];
  return (JSON.parse((await startCommand(args, bucket.env).result).stdout) as { token: string }).token;
}

it('a killed `undo` is finished by the next one on its host, which prints no log', async () => {
  const table = bucket.newTable();
  await append(table, 'kept');
  const undo = ['undo', await append(table, 'oops'), table, '--yes'];
  const hold = bucket.observer.holdAfter({ kind: 'delete', key: /oops$/ });
  const killed = startCommand(undo, bucket.env);
  await hold.held;
  killed.child.kill('SIGKILL');
  expect(await killed.result).toMatchObject({ code: null, stderr: '' });
  hold.release();

  const { code, stdout, stderr } = await startCommand(undo, bucket.env).result;
  expect([code, stdout], stderr).toEqual([0, expect.stringContaining('has already undone')]);
  expect(await bucket.read(table)).toEqual({ kept: 'rows', _SUCCESS: '' });
});

it('`check` says that a versioned versitygw cannot get a deleted file back', async () => {
  const server = await startVersityGw({ aws: false, allowsVersioning: true });
  onTestFinished(() => server.stop());
  const s3 = s3Client(server);
  onTestFinished(() => s3.destroy());
  await s3.send(new CreateBucketCommand({ Bucket: 'lake' }));
  await s3.send(
    new PutBucketVersioningCommand({ Bucket: 'lake', VersioningConfiguration: { Status: 'Enabled' } }),
  );
  const { stdout } = await startCommand(['check', 's3://lake/'], {
    ...bucket.env,
    AWS_ENDPOINT_URL: server.endpoint,
    AWS_ACCESS_KEY_ID: server.accessKey,
    AWS_SECRET_ACCESS_KEY: server.secretKey,
  }).result;
  expect(stdout).toContain('`undo` could not restore a deleted file');
});
