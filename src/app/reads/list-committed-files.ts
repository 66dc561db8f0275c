import { ListedDirectories, type Position } from '../../core/destination/listed-directories.js';
import { CommitterError, msg } from '../../core/errors.js';
import { readMarginMs } from '../../core/job/stale-read.js';
import { repairCommand } from '../../core/text/job-command.js';
import { render, type Message } from '../../core/text/message.js';
import { formatUri, overlaps, parseUri, type StoreUri } from '../../core/uri.js';
import type { CallSignal } from '../../ports/call-signal.js';
import type { FencedStore } from '../../ports/signed-writes.js';
import type { ListedChange } from '../records/change-records.js';
import { Roots, type Root } from '../records/roots.js';
import { Poller } from '../turn/polling.js';
import { Disturbed } from './concurrent-jobs.js';
import type { ReadsContext } from './context.js';
import type { FoundFile } from './corrections.js';
import { Listing, type Unfinished } from './listing.js';

export interface CommittedFile extends Position {
  readonly sizeBytes: number;
  readonly lastModifiedMs: number;
}

/** ListCommittedFilesRequest describes these fields. */
interface ListingInput {
  readonly directories: readonly string[];
  readonly shallowDirectories?: readonly string[];
  readonly skipUnserved?: boolean;
  readonly failFast?: boolean;
  readonly listingAgeMillis?: number | string;
  readonly onlyUnfinishedJobs?: boolean;
}

export interface CommittedFiles {
  /** May be iterated only once. That needs no further request. */
  readonly files: Iterable<CommittedFile>;
  readonly unservedDirectories: number[];
  /** Names the unfinished jobs that the list omits. A repair may still publish them. */
  readonly warnings: string[];
  readonly unchanged: boolean;
  readonly unfinishedJobs: (Omit<Unfinished, 'job'> & { token: string; repairCommand: string })[];
  readonly stagingRoots: { root: string; uri: string }[];
}

const maxDirectories = 100_000;

/** A listing that a job has disturbed is retried until both of these limits are reached. */
const patience = { ms: 60_000, tries: 3 };
/** With `failFast`, the store has this long for each request, with its retries. */
const inAHurry = { withinMs: 5_000 };

/**
 * Lists the data files below some directories, with all or none of each job
 * (docs/design/reads.md#change-records).
 */
export async function listCommittedFiles(
  patient: ReadsContext,
  input: ListingInput,
  principal: string,
  cancelled?: CallSignal,
): Promise<CommittedFiles> {
  const failsFast = input.failFast === true;
  const ctx = failsFast ? { ...patient, readRoots: new Roots(patient.readRoots.all.map(hurried)) } : patient;
  const ageMs = Number(input.listingAgeMillis ?? 0);
  // The margin covers the time that the request spent in transit, which the reported age omits.
  const listedMs = ageMs > 0 ? ctx.clock.monotonicMs() - ageMs - readMarginMs : undefined;
  if (input.directories.length === 0)
    throw new CommitterError('INVALID_FIELD', 'directories must name at least one URI');
  if (input.directories.length > maxDirectories)
    throw new CommitterError(
      'LIMIT_EXCEEDED',
      `one call lists at most ${maxDirectories} directories: name their parent, or read fewer partitions`,
    );
  const served = new Map<number, StoreUri>();
  const unservedDirectories: number[] = [];
  for (const [index, text] of input.directories.entries()) {
    const uri = parseUri(text, 'directories');
    // The listing leaves job state out, so a query of a staging root would find no rows.
    const isServed = ctx.readRoots.rootOf(uri) !== undefined && !ctx.readRoots.isStaging(uri);
    if (input.skipUnserved === true && !isServed) unservedDirectories.push(index);
    else {
      ctx.readRoots.requireReader(uri, principal);
      served.set(index, uri);
    }
  }
  const shallow = new Set(input.shallowDirectories);
  const directories = new ListedDirectories(served, (index) => shallow.has(input.directories[index] ?? ''));
  const near = ctx.readRoots.all.filter(({ uri }) =>
    directories.outermost.some((directory) => overlaps(uri, directory)),
  );
  // In a wrong staging root, the listing would not see the commits that are running.
  for (const root of near) await ctx.confirmStaging?.(root, failsFast ? inAHurry : {});
  const empty = {
    files: [],
    unservedDirectories,
    warnings: [],
    unchanged: false,
    unfinishedJobs: [],
    stagingRoots: near.map(({ uri, staging }) => ({
      root: formatUri(uri),
      uri: formatUri({ scheme: uri.scheme, ...staging }),
    })),
  };
  const poller = new Poller(ctx);
  for (let tries = 1; ; tries++) {
    try {
      const listing = await Listing.begin(ctx, near, directories, cancelled);
      if (listedMs !== undefined && listing.isQuietSince(listedMs)) return { ...empty, unchanged: true };
      if (input.onlyUnfinishedJobs === true) {
        const unfinishedJobs = (await listing.unfinished()).map(({ job, ...facts }) => ({
          ...facts,
          token: job.token,
          repairCommand: render(repairOf(ctx, job)),
        }));
        return { ...empty, unfinishedJobs };
      }
      const { found, omitted } = await listing.run();
      return { ...empty, files: positioned(found, directories), warnings: omitted.map(omissionWarning) };
    } catch (error) {
      if (!(error instanceof Disturbed)) throw error;
      if (tries >= patience.tries && (failsFast || poller.waitedMs >= patience.ms))
        throw keptChanging(ctx, error);
    }
    await poller.pause();
  }
}

/** Returns the root with a deadline for each request, because a silent store is retried for minutes. */
function hurried(root: Root): Root {
  const reads: Pick<FencedStore, 'list' | 'get' | 'head'> = {
    list: (bucket, prefix, options, call) =>
      root.store.list(bucket, prefix, options, { ...call, ...inAHurry }),
    get: (object, call) => root.store.get(object, { ...call, ...inAHurry }),
    head: (object, call) => root.store.head(object, { ...call, ...inAHurry }),
  };
  const store = new Proxy(root.store, {
    get(target, name): unknown {
      const member: unknown = Reflect.get(Object.hasOwn(reads, name) ? reads : target, name);
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
  return { ...root, store };
}

function* positioned(found: Iterable<FoundFile>, directories: ListedDirectories): Generator<CommittedFile> {
  for (const [uri, sizeBytes, lastModifiedMs] of found)
    for (const { directory, path } of directories.positionsOf(uri))
      yield { directory, path, sizeBytes, lastModifiedMs };
}

function omissionWarning({ token }: ListedChange): string {
  return `The list omits job ${token}, whose commit has not ended. That job may still be published, even if its driver has died.`;
}

function repairOf(ctx: ReadsContext, { token, root }: ListedChange): Message {
  return repairCommand(ctx, { token, destination: formatUri(root.uri) });
}

function keptChanging(ctx: ReadsContext, { job, why }: Disturbed): CommitterError {
  return new CommitterError(
    'CONCURRENT_OPERATION',
    msg`cannot list the committed files, because job ${job.token} ${why}. Retry later. If that job has died, end it with ${repairOf(ctx, job)}`,
  );
}
