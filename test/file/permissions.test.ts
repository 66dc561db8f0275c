import { execFileSync } from 'node:child_process';
import { chmodSync, chownSync, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import type { ObjectRef, ObjectStore } from '../../src/ports/object-store.js';
import { adapterAt, bucket, newDirectory, removeDirectory } from './adapter-at.js';

const body = Buffer.from('new');
const ownGroup = process.getgid!();
/** Root may choose any group. A user who is in one group only can test the modes alone. */
const team =
  process.getuid!() === 0 ? 4242 : (process.getgroups!().find((id) => id !== ownGroup) ?? ownGroup);

let top: string;
let store: ObjectStore;
beforeEach(() => {
  top = newDirectory();
  store = adapterAt(top);
  mkdirSync(join(top, 't'));
  return () => removeDirectory(top);
});

async function upload(object: ObjectRef): Promise<unknown> {
  const opened = { ...object, uploadId: await store.initiate(object, {}) };
  return store.complete(opened, [await store.uploadPart(opened, 1, body)], {});
}

/** A part that is sent again makes the Complete publish a copy. */
async function repeatedUpload(object: ObjectRef): Promise<unknown> {
  const opened = { ...object, uploadId: await store.initiate(object, {}) };
  await store.uploadPart(opened, 1, body);
  return store.complete(opened, [await store.uploadPart(opened, 1, body)], {});
}

/** Python has the calls for extended attributes, in which Linux keeps ACLs. */
function python(statement: string, path: string): string {
  return execFileSync('python3', ['-c', `import os, struct, sys; path = sys.argv[1]; ${statement}`, path], {
    encoding: 'utf8',
  });
}

/** Each entry has Linux's tag, the rights, and an ID or -1. */
function setAcl(path: string, kind: 'default' | 'access', entries: string): void {
  const acl = `struct.pack('<I', 2) + b''.join(struct.pack('<HHi', *entry) for entry in [${entries}])`;
  python(`os.setxattr(path, 'system.posix_acl_${kind}', ${acl})`, path);
}

/** This gives a file the same mode as the umask 022 does. */
const deniesOneUser = '(1, 7, -1), (2, 0, 4243), (4, 5, -1), (16, 5, -1), (32, 5, -1)';
const admitsOneUser = '(1, 6, -1), (2, 4, 4243), (4, 0, -1), (16, 4, -1), (32, 0, -1)';

function rightsOf(path: string): unknown {
  const acl = python(
    `print([os.getxattr(path, name) for name in os.listxattr(path) if 'acl' in name])`,
    path,
  );
  return [statSync(path).mode.toString(8), acl];
}

describe.each([
  ['an upload', upload],
  ['a repeated upload', repeatedUpload],
  ['a PUT', (object: ObjectRef) => store.put(object, body, {})],
])('the file of %s', (_name, write) => {
  it('gets the group of a setgid directory, also in a new partition', async () => {
    chownSync(join(top, 't'), -1, team);
    chmodSync(join(top, 't'), 0o2775);
    await write({ bucket, key: 't/p=1/a' });
    expect(statSync(join(top, 't/p=1/a')).gid).toBe(team);
  });

  it.runIf(process.platform === 'linux').each([
    ['excludes all others', '(1, 7, -1), (4, 0, -1), (32, 0, -1)'],
    ['denies one user', deniesOneUser],
    ['admits one named group', `(1, 7, -1), (4, 0, -1), (8, 7, ${team}), (16, 7, -1), (32, 0, -1)`],
  ])('gets the rights of a plain write under a default ACL that %s', async (_what, entries) => {
    setAcl(join(top, 't'), 'default', entries);
    await write({ bucket, key: 't/p=1/a' });
    writeFileSync(join(top, 't/p=1/plain'), '');
    expect(rightsOf(join(top, 't/p=1/a'))).toEqual(rightsOf(join(top, 't/p=1/plain')));
    expect(readdirSync(join(top, 't'))).toEqual(['p=1']);
  });

  it.runIf(process.platform === 'linux').each([
    ['denies one user', 'access', deniesOneUser],
    ['admits one user, but not the group', 'access', admitsOneUser],
    ['is absent, unlike that of its directory', 'default', admitsOneUser],
  ] as const)('keeps the rights of the file that it replaces, whose ACL %s', async (_what, kind, entries) => {
    const path = join(top, 't/a ü');
    writeFileSync(path, '');
    setAcl(kind === 'access' ? path : join(top, 't'), kind, entries);
    const before = rightsOf(path);
    await write({ bucket, key: 't/a ü' });
    expect([statSync(path).size, rightsOf(path)]).toEqual([body.length, before]);
  });

  it.each([0o600, 0o664])('keeps the group and the mode %i of the file that it replaces', async (mode) => {
    const path = join(top, 't/a');
    writeFileSync(path, '');
    chownSync(path, -1, team);
    chmodSync(path, mode);
    await write({ bucket, key: 't/a' });
    const stats = statSync(path);
    expect([stats.size, stats.gid, stats.mode & 0o777]).toEqual([body.length, team, mode]);
  });
});

it('only the user and the group of the daemon can reach the data of an open upload', async () => {
  const object = { bucket, key: 't/a' };
  const uploadId = await store.initiate(object, {});
  await store.uploadPart({ ...object, uploadId }, 1, body);
  const names = readdirSync(top, { recursive: true, encoding: 'utf8' });
  const directory = names.find((name) => name.endsWith(`/${uploadId}`))!;
  expect(readdirSync(join(top, directory))).toContain('data');
  expect(statSync(join(top, directory)).mode & 0o007).toBe(0);
});
