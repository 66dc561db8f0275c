import { chmodSync, mkdirSync, mkdtempSync, realpathSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { beforeEach, expect, it, vi } from 'vitest';
import * as paths from '../../../src/config/destination/local-paths.js';
import { localRootOf } from '../../../src/config/destination/local-root.js';
import { loadConfig } from '../../../src/config/load.js';

let top: string;
let volume: string;
beforeEach(() => {
  top = realpathSync(mkdtempSync(join(tmpdir(), 'commitbridge-')));
  volume = join(top, 'volume');
  mkdirSync(volume);
  chmodSync(volume, 0o755);
  // Mounting needs privileges, so the directory only stands for a mount point.
  const mounts = vi
    .spyOn(paths, 'isSameMount')
    .mockImplementation((a, b) => a.startsWith(volume) === b.startsWith(volume));
  return () => {
    mounts.mockRestore();
    rmSync(top, { recursive: true });
  };
});

function stagingsOf(type: string, ...roots: object[]): string[] {
  const env = {
    COMMITBRIDGE_STORES_MAIN_TYPE: type,
    COMMITBRIDGE_ROOTS: JSON.stringify(roots.map((root) => ({ store: 'main', ...root }))),
  };
  return loadConfig({ env }).config.roots.map(({ staging }) => `/${staging.key}`);
}

it.each([
  ['', '755'],
  ['/day=1', '755'],
  ['/table', '700'],
])(
  'a job for MOUNT%s gives its state directory the mode %s, so that readers can list the table',
  (below, mode) => {
    const { staging } = localRootOf(volume + below, { XDG_STATE_HOME: top }, true);
    expect(dirname(dirname(staging))).toBe(volume);
    expect((statSync(dirname(staging)).mode & 0o777).toString(8)).toBe(mode);
  },
);

it('a nested root on another mount has its own staging root', () => {
  expect(stagingsOf('file', { uri: `file://${top}` }, { uri: `file://${volume}` })).toEqual(
    [volume, top].map((root) => `${root}/.commitbridge/jobs`),
  );
});

it.each([
  ['file', { uri: 'file:///lake', staging: 'auto' }, /cannot be auto on a disk/],
  ['s3', { uri: 's3://b/t', formerStaging: ['s3://b'] }, /not a whole bucket/],
  ['s3', { uri: 's3://b/t', formerStaging: ['file:///state'] }, /must have the scheme s3/],
  ['s3', { uri: 's3://b/t', formerStaging: ['s3://b/t'] }, /must not contain the root/],
  ['s3', { uri: 's3://b/t', readers: ['analyst'] }, /every caller may write there/],
])('a store of type %s rejects the root %j', (type, root, message) => {
  expect(() => stagingsOf(type, root)).toThrow(message);
});
