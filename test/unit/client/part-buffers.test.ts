import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { PartBuffers } from '../../../src/client/part-buffers.js';

it.each([
  { kib: 32, direct: 128, throughDaemon: 64 },
  { kib: 1_024, direct: 64, throughDaemon: 32 },
  { kib: 8_192, direct: 8, throughDaemon: 4 },
  { kib: 500_000, direct: 2, throughDaemon: 2 },
])(
  '$direct parts of $kib KiB are in flight at once, or $throughDaemon through a daemon',
  async ({ kib, direct, throughDaemon }) => {
    expect(await admitted(kib * 1024, false)).toBe(direct);
    expect(await admitted(kib * 1024, true)).toBe(throughDaemon);
  },
);

async function admitted(bytes: number, isThroughDaemon: boolean): Promise<number> {
  const buffers = new PartBuffers();
  let count = 0;
  const hang = () => new Promise(() => count++);
  for (let part = 0; part < 300; part++) void buffers.whenAdmitted(bytes, { isThroughDaemon }, hang);
  await nextTurn();
  return count;
}
