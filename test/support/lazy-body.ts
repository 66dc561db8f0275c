import type { LazyBody } from '../../src/ports/part-body.js';

export function lazyBodyOf(content: Uint8Array): LazyBody {
  return {
    byteLength: content.length,
    read: async (target, offset) => target.set(content.subarray(offset, offset + target.length)),
  };
}
