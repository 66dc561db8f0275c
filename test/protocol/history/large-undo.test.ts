import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { afterEach, expect, it } from 'vitest';
import { bucket, closeAllDaemons } from '../../support/memory-daemon/index.js';
import { overwrite, Scene } from './scene.js';

afterEach(closeAllDaemons);

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;

it(
  'an undo of 10,000 files keeps no copy in memory, and reports each file',
  { timeout: 240_000 },
  async () => {
    const scene = await Scene.start();
    const count = 10_000;
    for (let file = 0; file < count; file++)
      await scene.memory.put(
        { bucket, key: `t/day=${file % 100}/part-${file}` },
        Buffer.from(`rows ${file}`),
        {},
      );
    const first = scene.files();
    await scene.write('oops', { 'day=0/new': 'rows' }, overwrite);
    const heaps: number[] = [];
    let copied = 0;
    const onCopied = (_bytes: number, files: number): void => {
      copied += files;
      if (copied !== 1_000 && copied !== count) return;
      // The log of requests belongs to the test.
      scene.daemon.faults.watch();
      collect();
      heaps.push(process.memoryUsage().heapUsed);
    };
    await scene.undo('oops', { onCopied });
    expect(scene.files()).toEqual(first);
    // This includes the fake store's own state of each upload, and the daemon's bounded cache of task records.
    expect((heaps[1]! - heaps[0]!) / (count - 1_000)).toBeLessThan(4_096);
  },
);
