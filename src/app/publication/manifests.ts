import { isDataFile } from '../../core/destination/data-objects.js';
import { CommitterError } from '../../core/errors.js';
import {
  keysIn,
  keysMeantBy,
  manifestFormats as formats,
  type ManifestFormat,
} from '../../core/records/manifest.js';
import { formatUri, joinKey, prefixOf } from '../../core/uri.js';
import { sameEtag } from '../../core/records/etag.js';
import type { ListedObject, ObjectRef, PutOptions } from '../../ports/object-store.js';
import { unfenced } from '../../ports/signed-writes.js';
import { inTime } from '../context.js';
import { outputsOf } from '../records/files-of.js';
import type { Job } from '../records/job.js';
import { eachWinner } from '../records/load-records.js';
import { ifAbsent } from '../records/roots.js';
import { listAll } from '../support/list-all.js';
import { eachLimit, mapLimit } from '../support/map-limit.js';
import { ignoring } from '../support/store-errors.js';
import type { Commit } from './commit.js';
import { markerAttributes, type AttributeSource } from './output-attributes.js';
import type { PublicationContext } from './context.js';

/** One manifest of a destination (docs/tasks/reading.md). It is replaced only if it is still as read. */
interface Manifest {
  readonly format: ManifestFormat;
  readonly object: ObjectRef;
  readonly found: { readonly etag: string; readonly keys: ReadonlySet<string> } | undefined;
}

/** Each failed try means that another job succeeded, so this many jobs can update the manifests at once. */
const maxTries = 20;

/**
 * Creates missing manifests from the destination's current files. This must run before the decision.
 * Afterwards a concurrent job could list some of this job's files and mistake them for existing data.
 */
export async function ensureManifests(ctx: PublicationContext, job: Job): Promise<void> {
  const missing = (await readManifests(job)).filter(({ found }) => found === undefined);
  const files = missing.length === 0 ? [] : await listDataFiles(ctx, job);
  const source = { ctx, job, record: job.record, isForDriver: true };
  await eachLimit(missing, formats.length, (manifest) =>
    unfenced(job.root.store)
      .put(manifest.object, encode(job, manifest, files), optionsOf(source, manifest), inTime(ctx))
      .catch(ignoring('precondition-failed')),
  );
}

/**
 * Adds the job's files to the manifests and removes the files that it replaces. This runs after all new files
 * are visible and before any old file is deleted. Only files that still exist are listed, so a job that is
 * finished late does not restore entries that a later job has deleted.
 *
 * @returns false if another call has finished the job.
 */
export async function switchManifests(commit: Commit): Promise<boolean> {
  const { ctx, job, plan, record } = commit;
  if (record?.options.publishManifest !== true) return true;
  // The reads below take long in a large table, and a failure among them must not lead to a rollback.
  if (!(await commit.published.whenReached())) return false;
  const own = new Set<string>();
  const isWhole = await eachWinner(ctx, job, plan.winners, commit.tolerance, (set) => {
    for (const { key } of outputsOf([set])) own.add(key);
  });
  if (!isWhole && !(await commit.published.holds())) return false;
  if (!isWhole)
    throw new CommitterError(
      'RECORD_UNREADABLE',
      `cannot write the manifests, because a task record of job ${job.token} is gone`,
    );
  const replaced = new Map(Array.from(plan.deletions, ({ key, etag }) => [key, etag]));
  return commit.fence.send({
    async writes() {
      const manifests = await readManifests(job);
      const listed = await listDataFiles(ctx, job);
      const files = listed.filter(({ key, etag }) => !sameEtag(replaced.get(key), etag));
      const entries = new Map(manifests.map(({ format, found }) => [format, found?.keys]));
      // Write the manifests in a fixed order, or two jobs could each win one, and both would have to retry.
      return manifests.map((manifest) => {
        const kept = keysMeantBy(manifest.format, entries, listed);
        const named = files.filter(({ key }) => own.has(key) || (kept?.has(key) ?? true));
        const body = encode(job, manifest, named);
        return { store: job.root.store, put: manifest.object, body, options: optionsOf(commit, manifest) };
      });
    },
    check: () => commit.published.holds(),
    recover(cause, tries) {
      if (cause.kind !== 'precondition-failed' && cause.kind !== 'conflict') throw cause;
      if (tries < maxTries) return 'retry';
      const text = `could not update the manifests of ${job.record.destination}, because other jobs keep changing them. Commit the job again`;
      throw new CommitterError('CONCURRENT_OPERATION', text, { cause });
    },
  });
}

function readManifests({ root, destination }: Job): Promise<Manifest[]> {
  return mapLimit(formats, formats.length, async (format) => {
    const object = { bucket: destination.bucket, key: joinKey(destination.key, format.name) };
    const read = await root.store.get(object);
    const where = formatUri({ ...destination, ...object });
    return { format, object, found: read && { etag: read.etag, keys: keysIn(format, read.body, where) } };
  });
}

async function listDataFiles(
  { roots }: PublicationContext,
  { root, destination, record }: Job,
): Promise<ListedObject[]> {
  // A daemon that may not use the destination would find no files, and empty the manifests.
  roots.resolve(destination, record.principal);
  const { bucket, key: directory } = destination;
  const files: ListedObject[] = [];
  for await (const object of listAll(root.store, bucket, prefixOf(destination))) {
    const { key } = object;
    // The line-based manifest cannot list a key with a line break. No job writes such keys.
    if (/[\r\n]/.test(key)) continue;
    if (isDataFile(directory, key) && roots.mayUse({ ...destination, key }, record.principal))
      files.push(object);
  }
  return files;
}

function encode(
  { destination, record }: Job,
  { format }: Manifest,
  files: readonly ListedObject[],
): Uint8Array {
  // An Azure URI also names an endpoint, which the canonical form has replaced.
  const scheme = destination.scheme === 's3' ? (record.manifestScheme ?? 's3') : destination.scheme;
  return format.encode(
    files.map(({ key, sizeBytes }) => ({
      uri: formatUri({ ...destination, scheme, key }),
      bytes: sizeBytes,
    })),
  );
}

function optionsOf(source: AttributeSource, { format: { contentType }, found }: Manifest): PutOptions {
  const { root } = source.job;
  const options = { contentType, attributes: markerAttributes(source) };
  if (found === undefined) return { ...options, ...ifAbsent(root) };
  return root.store.capabilities.conditionalOverwrite ? { ...options, ifMatch: found.etag } : options;
}
