import { expect, it } from 'vitest';
import { Gate } from '../spark/gate.js';
import { both, uploads } from './bindings.js';
import { uri, type Stage } from './stage.js';

const query = 'select id from range(0, 10, 1, 2)';

/**
 * Tests in which a notebook's cancel or a scheduler's timeout interrupts the driver thread.
 */
export function interrupts(stage: () => Stage): void {
  it.each(both)('%s: a write that is interrupted after its decision reports success', async (binding) => {
    const directory = `${binding}/interrupted`;
    const gate = new Gate(stage().observer, { kind: 'complete', key: new RegExp(`^${directory}/`) });
    const save = { do: 'save', format: 'parquet', path: uri(directory), conf: uploads[binding] } as const;
    const written = stage().run({ ...save, query });
    await Promise.race([gate.reached, written]);
    await stage().run({ do: 'interrupt' });
    gate.open();
    await written;

    expect(await stage().parquetIds(directory)).toHaveLength(10);
  });

  it.each([
    ['protocol', true],
    ['protocol', false],
    ['committers', true],
  ] as const)(
    '%s: cancelling the job group while tasks are writing leaves no new files (interrupt on cancel: %s)',
    async (binding, interrupt_on_cancel) => {
      const directory = `${binding}/cancelled-${interrupt_on_cancel}`;
      const save = { do: 'save', query, format: 'parquet', path: uri(directory) } as const;
      const conf = uploads[binding];
      await stage().run({ ...save, conf });
      const before = await stage().exactFiles(directory);
      const gate = new Gate(stage().observer, { kind: 'part', key: new RegExp(`^${directory}/`) });
      const written = stage().fails({ ...save, conf, interrupt_on_cancel });
      await Promise.race([gate.reached, written]);
      await stage().run({ do: 'cancel' });
      gate.open();

      expect(await written).toMatch(/cancelled/);
      expect(await stage().exactFiles(directory)).toEqual(before);
      await expect.poll(() => stage().openUploads(directory)).toBe(0);
      await stage().run({ ...save, conf });
      expect(await stage().parquetIds(directory)).toHaveLength(20);
    },
  );
}
