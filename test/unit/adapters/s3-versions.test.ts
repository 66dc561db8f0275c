import { expect, it } from 'vitest';
import type { Dialect } from '../../../src/adapters/rest/dialect.js';
import { S3Versions } from '../../../src/adapters/s3/s3-versions.js';

const version = { bucket: 'lake', key: 'a', versionId: 'v' };
const grant = (grantee: string, permission: string): string =>
  `<Grant><Grantee xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="X">${grantee}</Grantee><Permission>${permission}</Permission></Grant>`;

/** The documents follow the examples of GetObjectAcl and UploadPartCopy in S3's API reference. */
function answering(xml: string): S3Versions {
  return new S3Versions({ prefix: 'x-amz-' } as Dialect, async ({ query = {} }) => {
    const body = Buffer.from('tagging' in query ? '<Tagging><TagSet/></Tagging>' : xml);
    return { status: 200, headers: {}, body };
  });
}

function aclWith(...grants: string[]): string {
  const list = [grant('<ID>owner</ID>', 'FULL_CONTROL'), ...grants].join('');
  return `<AccessControlPolicy><Owner><ID>owner</ID></Owner><AccessControlList>${list}</AccessControlList></AccessControlPolicy>`;
}

it("a copy gets its version's grants, and no ACL if only the owner has one", async () => {
  expect(await answering(aclWith()).describe(version)).toEqual({});
  const everyone = 'http://acs.amazonaws.com/groups/global/AllUsers';
  const acl = aclWith(grant('<ID>other</ID>', 'FULL_CONTROL'), grant(`<URI>${everyone}</URI>`, 'READ_ACP'));
  expect(await answering(acl).describe(version)).toEqual({
    'x-amz-grant-full-control': 'id="owner", id="other"',
    'x-amz-grant-read-acp': `uri="${everyone}"`,
  });
});

it.each(['<Error><Code>InternalError</Code></Error>', ''])(
  'a copy fails if its status 200 has the body %j',
  async (xml) => {
    const copied = answering(xml).copyPart({ ...version, uploadId: 'u' }, 1, {
      ...version,
      start: 0,
      end: 9,
    });
    await expect(copied).rejects.toMatchObject({ kind: 'unavailable' });
  },
);
