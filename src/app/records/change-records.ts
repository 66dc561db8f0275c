import { changesPrefix, parseChangeKey, type ChangeName } from '../../core/layout/change-layout.js';
import type { ListedObject } from '../../ports/object-store.js';
import { listAll } from '../support/list-all.js';
import type { Root } from './roots.js';

/** A change record in a listing of its staging root. */
export interface ListedChange extends ChangeName {
  readonly root: Root;
  readonly key: string;
  readonly writtenMs: number;
}

export async function listChanges(
  root: Root,
  prefix: string = changesPrefix(root.staging.key),
): Promise<ListedChange[]> {
  const objects: ListedObject[] = [];
  for await (const object of listAll(root.store, root.staging.bucket, prefix, { etagsOptional: true }))
    objects.push(object);
  return changesAmong(root, objects);
}

export function changesAmong(root: Root, objects: readonly ListedObject[]): ListedChange[] {
  return objects.flatMap(({ key, lastModifiedMs }) => {
    const name = parseChangeKey(root.staging.key, key);
    return name === undefined ? [] : [{ ...name, root, key, writtenMs: lastModifiedMs }];
  });
}
