import { canonicalJson } from '../../core/records/canonical-json.js';
import type { KeyValue, ObjectAttributes } from '../../core/records/object-attributes.js';
import { commitbridgeIdName } from '../../core/records/attempt-record.js';
import type { Random } from '../../ports/clock.js';
import {
  isStoreError,
  StoreError,
  type ObjectRef,
  type ObjectStore,
  type PutOptions,
  type UploadRef,
} from '../../ports/object-store.js';
import { withUpload } from './probe-basics.js';
import { probeKey } from './probe-key.js';

export interface AttributePlace {
  readonly store: ObjectStore;
  /** A directory that the job writes to. The upload there is never completed. */
  readonly directory: ObjectRef;
  /** A directory in the same bucket, for test objects with hidden names. */
  readonly scratch: ObjectRef;
}

/** The body is XML, so that a server that ignores `?tagging` and returns the object appears to have no tags. */
const body = Buffer.from('<Probe>Written by commitbridge to see whether this store keeps tags.</Probe>\n');

/**
 * Checks that a store applies a job's object attributes. Inline files, and all files on Azure, get their attributes only
 * after the decision to commit, when a rejection could leave the job half published.
 */
export class AttributeProbe {
  /** The latest check for each name. It is dropped if it fails, because an operator may fix a policy at any time. */
  readonly #latest = new Map<string, { readonly of: string; readonly done: Promise<void> }>();
  /** The names whose store is known to keep tags. */
  readonly #keepsTags = new Set<string>();

  constructor(private readonly random: Pick<Random, 'bytes'>) {}

  /**
   * @param name identifies a scope with the same settings and policies, such as a root.
   * @throws StoreError
   */
  run(name: string, place: AttributePlace, attributes: ObjectAttributes): Promise<void> {
    const of = canonicalJson(attributes);
    const latest = this.#latest.get(name);
    if (latest?.of === of) return latest.done;
    const done = this.#check(name, place, attributes).catch((error: unknown) => {
      this.#latest.delete(name);
      throw error;
    });
    this.#latest.set(name, { of, done });
    return done;
  }

  async #check(name: string, place: AttributePlace, attributes: ObjectAttributes): Promise<void> {
    const { store, directory, scratch } = place;
    // A real file also has an ID, which counts against the store's limit on metadata.
    const options = { attributes, metadata: { [commitbridgeIdName]: '0'.repeat(32) } };
    await withUpload(store, this.#keyIn(directory), undefined, () => Promise.resolve(), options);
    const { tags } = attributes;
    if (tags === undefined || this.#keepsTags.has(name)) return;
    // A server may support tags for only one of the two ways to write a file.
    for (const write of [putWhole, putInParts]) {
      const object = this.#keyIn(scratch);
      try {
        await write(store, object, options);
        await requireTags(store, object, tags);
      } finally {
        await store.delete(object, {}).catch(() => undefined);
      }
    }
    this.#keepsTags.add(name);
  }

  #keyIn({ bucket, key }: ObjectRef): ObjectRef {
    return { bucket, key: probeKey(key, this.random) };
  }
}

/** Writes an object in the way that a commit writes an inline file. */
async function putWhole(store: ObjectStore, object: ObjectRef, options: PutOptions): Promise<void> {
  if (store.capabilities.presign)
    await store.sendPut(await store.preparePut(object, { ...options, knownBody: body }, 60), body);
  else await store.put(object, body, options);
}

function putInParts(store: ObjectStore, object: ObjectRef, options: PutOptions): Promise<void> {
  const write = async (upload: UploadRef): Promise<void> => {
    await store.complete(upload, [await store.uploadPart(upload, 1, body)], options);
  };
  return withUpload(store, object, undefined, write, options);
}

/** Some S3-compatible servers accept the tagging header and ignore it. */
async function requireTags(store: ObjectStore, object: ObjectRef, tags: readonly KeyValue[]): Promise<void> {
  const found = await store.tagsOf?.(object).catch((error: unknown) => {
    // A job needs no permission to read tags, and a server that has such a permission supports tags.
    if (isStoreError(error, 'access-denied')) return undefined;
    if (isStoreError(error, 'not-found')) return [];
    throw error;
  });
  if (found === undefined) return;
  if (!tags.every(({ key, value }) => found.some((each) => each.key === key && each.value === value)))
    throw new StoreError(
      'unsupported',
      'the store accepted the tags of a test object, but did not keep them',
    );
}
