import { createHash, randomBytes } from 'node:crypto';
import {
  CreateBucketCommand,
  GetObjectCommand,
  GetObjectTaggingCommand,
  ListObjectsV2Command,
  ListObjectVersionsCommand,
  PutBucketVersioningCommand,
  PutObjectCommand,
} from '@aws-sdk/client-s3';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { runInProcess } from '../../support/daemon/command.js';
import { s3Client } from '../../support/servers/s3-server.js';
import { startMinioWithKms } from '../../support/servers/minio.js';

const Bucket = 'lake';

it(
  'on a versioned MinIO, an undo restores each file with its attributes, and deletes no version',
  { timeout: 600_000 },
  async () => {
    const server = await startMinioWithKms('orders-key', { aws: false });
    onTestFinished(() => server.stop());
    const s3 = s3Client(server);
    onTestFinished(() => s3.destroy());
    await s3.send(new CreateBucketCommand({ Bucket }));
    // This file's version has the ID `null`.
    await s3.send(new PutObjectCommand({ Bucket, Key: 't/day=1/before versioning+é%20', Body: 'old' }));
    await s3.send(new PutBucketVersioningCommand({ Bucket, VersioningConfiguration: { Status: 'Enabled' } }));
    const attributes = {
      ContentType: 'text/csv',
      CacheControl: 'no-cache',
      ContentDisposition: 'inline',
      Metadata: { team: 'sales' },
      Tagging: 'class=private%20data',
      ServerSideEncryption: 'aws:kms',
      SSEKMSKeyId: 'orders-key',
    } as const;
    await s3.send(new PutObjectCommand({ Bucket, Key: 't/replaced', Body: 'secret', ...attributes }));
    await s3.send(new PutObjectCommand({ Bucket, Key: 't/day=2/deleted', Body: 'secret', ...attributes }));
    await s3.send(new PutObjectCommand({ Bucket, Key: 't/day=2/empty', Body: '' }));
    await s3.send(
      new PutObjectCommand({
        Bucket,
        Key: 't/day=2/two-parts',
        Body: Buffer.alloc(129 * 2 ** 20, randomBytes(1_001)),
      }),
    );

    const table = async (): Promise<unknown[]> => {
      const { Contents = [] } = await s3.send(new ListObjectsV2Command({ Bucket, Prefix: 't/' }));
      const files = [];
      for (const { Key } of Contents.filter((each) => !/(_SUCCESS|\/)$/.test(each.Key!))) {
        const got = await s3.send(new GetObjectCommand({ Bucket, Key }));
        const { TagSet } = await s3.send(new GetObjectTaggingCommand({ Bucket, Key }));
        const { ContentType, CacheControl, ContentDisposition, ServerSideEncryption, SSEKMSKeyId } = got;
        const hash = createHash('sha256')
          .update(await got.Body!.transformToByteArray())
          .digest('hex');
        files.push({
          Key,
          hash,
          TagSet,
          team: got.Metadata!['team'],
          ContentType,
          CacheControl,
          ContentDisposition,
          ServerSideEncryption,
          SSEKMSKeyId,
        });
      }
      return files;
    };
    const versions = async (): Promise<string[]> => {
      const { Versions = [], DeleteMarkers = [] } = await s3.send(
        new ListObjectVersionsCommand({ Bucket, Prefix: 't/' }),
      );
      return [...Versions, ...DeleteMarkers].map(({ Key, VersionId }) => `${Key} ${VersionId}`);
    };
    const source = await mkdtemp(join(tmpdir(), 'commitbridge-undo-'));
    onTestFinished(() => rm(source, { recursive: true }));
    const run = async (...args: string[]): Promise<string> => {
      const { code, stdout, stderr } = await runInProcess(
        [...args, ...(args[0] === 'check' ? [] : ['s3://lake/t']), '--json'],
        {
          COMMITBRIDGE_STORES_MAIN_TYPE: 's3',
          COMMITBRIDGE_STORES_MAIN_ENDPOINT: server.endpoint,
          COMMITBRIDGE_STORES_MAIN_CREDENTIALS_ACCESS_KEY_ID: server.accessKey,
          COMMITBRIDGE_STORES_MAIN_CREDENTIALS_SECRET_ACCESS_KEY: server.secretKey,
          COMMITBRIDGE_ROOTS: '[{uri: s3a://lake/, store: main}]',
        },
      );
      expect(code, stderr + stdout).toBe(0);
      return stdout;
    };

    expect(await run('check')).toContain('could revert an overwrite');
    const first = await table();
    expect(first).toContainEqual(expect.objectContaining({ ServerSideEncryption: 'aws:kms', team: 'sales' }));
    for (const name of ['replaced', 'added']) await writeFile(join(source, name), 'new');
    const { token } = JSON.parse(await run('publish', '--mode', 'overwrite', source)) as { token: string };
    const [second, kept] = [await table(), await versions()];
    expect(second).toHaveLength(2);
    const { undoneBy } = JSON.parse(await run('undo', '--yes', token)) as { undoneBy: string };
    expect(await table()).toEqual(first);
    await run('undo', '--yes', undoneBy);
    expect(await table()).toEqual(second);
    expect(await versions()).toEqual(expect.arrayContaining(kept));
  },
);
