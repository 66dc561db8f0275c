import { checkPrefix, probeIdBytes } from '../../core/layout/staging-layout.js';
import { joinKey } from '../../core/uri.js';
import type { Random } from '../../ports/clock.js';
import type { ObjectRef } from '../../ports/object-store.js';

/** Returns the common prefix of all probe keys in a directory. */
export function probesIn(directory: string): string {
  return joinKey(directory, checkPrefix);
}

/** Returns a random, unused probe key in a directory. */
export function probeKey(directory: string, random: Pick<Random, 'bytes'>): string {
  return `${probesIn(directory)}${Buffer.from(random.bytes(probeIdBytes)).toString('hex')}`;
}

export function probeIn({ bucket, key }: ObjectRef, random: Pick<Random, 'bytes'>): ObjectRef {
  return { bucket, key: probeKey(key, random) };
}
