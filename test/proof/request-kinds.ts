import { queueDirectory } from '../../src/core/layout/staging-layout.js';
import type { Asked } from './faults.js';
import { stagingKey } from './world.js';

/**
 * Names a request by its operation and the class of its key, such as `put decision` or `complete data`. The operation
 * alone would not do, because most steps of the protocol are a PUT or a GET. The class comes from the key's shape, so
 * that a new type of record is a new kind.
 */
export function kindOf({ kind, key }: Asked): string {
  return `${kind} ${classOf(key)}`;
}

function classOf(key: string): string {
  if (!key.startsWith(`${stagingKey}/`)) return /\/(_[a-z_]+)/i.exec(key)?.[1] ?? 'data';
  const [top = '', attempt = '', name = ''] = key.slice(stagingKey.length + 1).split('/');
  const record = /[a-z]+/.exec(name)?.[0];
  if (top === queueDirectory) return record ?? top;
  if (/^[.~]/.test(top)) return /^.[a-z]*/.exec(top)![0];
  if (name === 'opened' && key.includes('-tasks-')) return 'group';
  return record ?? (top === '' ? 'jobs' : attempt === '' ? 'attempts' : 'records');
}
