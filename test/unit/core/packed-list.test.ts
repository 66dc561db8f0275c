import { describe, expect, it } from 'vitest';
import { PackedList } from '../../../src/core/collections/packed-list.js';

describe('PackedList', () => {
  it('PackedList yields its values in order on every iteration, whether they fill one block or many', () => {
    for (const length of [0, 1, 10_000]) {
      const values = Array.from({ length }, (_, index) => ({ index, text: `line\n${index} 日本=é 🦆` }));
      const list = PackedList.of(values);
      expect(list.length).toBe(length);
      expect([...list]).toEqual(values);
      expect([...list]).toEqual(values);
    }
  });

  it('PackedList.blocks() yields JSON lines whose total size equals byteLength', () => {
    const keys = Array.from({ length: 5_000 }, (_, index) => `tables/t/é/part-${index}`);
    const list = PackedList.of(keys);
    const blocks = [...list.blocks()];
    expect(blocks.length).toBeGreaterThan(2);
    const text = Buffer.concat(blocks).toString();
    expect(text).toBe(keys.map((key) => `${JSON.stringify(key)}\n`).join(''));
    expect(list.byteLength).toBe(Buffer.byteLength(text));
  });

  it('PackedList accepts more values after it has been read', () => {
    const list = PackedList.of(['a']);
    expect([...list]).toEqual(['a']);
    list.add('b');
    expect([...list]).toEqual(['a', 'b']);
  });

  it('PackedList can hold a value that is larger than its block size', () => {
    const long = 'x'.repeat(200_000);
    expect([...PackedList.of(['a', long, 'b'])]).toEqual(['a', long, 'b']);
  });
});
