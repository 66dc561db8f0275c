import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { versionOf, watchFiles } from '../../../src/adapters/system/watched-files.js';
import { VirtualClock } from './virtual-clock.js';

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'commitbridge-files-'));
});
afterEach(() => {
  rmSync(dir, { recursive: true });
});

it('watchFiles reports each change once, even if the file is written during a read or a parent symlink is swapped', async () => {
  for (const version of ['a', 'b']) {
    mkdirSync(join(dir, version));
    writeFileSync(join(dir, version, 'token'), version);
  }
  const swapTo = (version: string): void => {
    symlinkSync(version, join(dir, 'next'));
    renameSync(join(dir, 'next'), join(dir, 'data'));
  };
  swapTo('a');
  const path = join(dir, 'data', 'token');
  const clock = new VirtualClock();
  const read = versionOf(path);
  writeFileSync(path, 'written meanwhile');
  let changes = 0;
  const stop = watchFiles([path], read, clock, () => changes++);
  const changesSoon = async (): Promise<number> => {
    await clock.advance(10_000);
    return changes;
  };
  expect(await changesSoon()).toBe(1);
  swapTo('b');
  expect(await changesSoon()).toBe(2);
  rmSync(path);
  expect(await changesSoon()).toBe(3);
  expect(await changesSoon()).toBe(3);
  stop();
  expect(clock.sleeping).toBe(0);
});
