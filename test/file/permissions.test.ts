import { chmodSync, chownSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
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

describe.each([
  ['an upload', upload],
  ['a PUT', (object: ObjectRef) => store.put(object, body, {})],
])('the file of %s', (_name, write) => {
  it('gets the group of a setgid directory, also in a new partition', async () => {
    chownSync(join(top, 't'), -1, team);
    chmodSync(join(top, 't'), 0o2775);
    await write({ bucket, key: 't/p=1/a' });
    expect(statSync(join(top, 't/p=1/a')).gid).toBe(team);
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
