import { expect, it } from 'vitest';
import { appliedProtection, type StoreProtection } from '../../../src/core/job/protection.js';
import { describeWriter, protectionFor } from '../../../src/core/job/writer-protection.js';
import { parseUri } from '../../../src/core/uri.js';

const uri = (text: string) => parseUri(text, 'uri');
const kms = (kmsKeyId: string): StoreProtection => ({ encryption: { mode: 'aws:kms', kmsKeyId } });
const aes = { encryption: { mode: 'AES256' } };
const file = uri('s3://lake/t/a');

it.each([
  ['applies a rotated key', kms('old'), kms('new'), kms('new')],
  ['applies encryption that was added since the setup', {}, kms('new'), kms('new')],
  ['keeps a key that the daemon lacks', kms('old'), {}, kms('old')],
  ['keeps a key if the daemon has only AES256', kms('old'), aes, kms('old')],
  ['keeps an ACL that the daemon lacks', { acl: 'private' }, aes, { ...aes, acl: 'private' }],
])("the daemon of the job's own driver %s", (_name, writer, own, expected) => {
  const requested = protectionFor(file, undefined, writer, { own, isOfWriter: true });
  expect(appliedProtection(requested, own)).toEqual(expected);
});

it("a repair keeps what the job has asked for, and takes the rest from the writer's store", () => {
  const own = { ...kms('other'), acl: 'public-read' };
  const writer = { ...kms('store'), acl: 'private' };
  const requested = protectionFor(file, kms('job'), writer, { own, isOfWriter: false });
  expect(appliedProtection(requested, own)).toEqual({ ...kms('job'), acl: 'private' });
});

it('a file in another root gets the settings that the writer had for that root', () => {
  const lake = { uri: uri('s3://lake'), protection: kms('lake') };
  const nested = { uri: uri('s3://lake/t'), protection: {} };
  const writer = describeWriter(lake, [nested, lake]);
  const keyOf = (text: string) =>
    protectionFor(uri(text), undefined, writer, { own: aes, isOfWriter: false })?.encryption?.kmsKeyId;
  expect([keyOf('s3://lake/t/a'), keyOf('s3://lake/u/a')]).toEqual([undefined, 'lake']);
  expect(describeWriter(lake, [lake, { ...nested, protection: kms('lake') }])).toEqual(kms('lake'));
});
