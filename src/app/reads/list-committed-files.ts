import { PackedList } from '../../core/collections/packed-list.js';
import { ListedDirectories, type Position } from '../../core/destination/listed-directories.js';
import { CommitterError, msg } from '../../core/errors.js';
import { maxListingMs } from '../../core/layout/change-layout.js';
import type { DamageName } from '../../core/layout/damage-layout.js';
import { defaultStagingKey } from '../../core/layout/staging-layout.js';
import { formatUri, overlaps, parseUri, type StoreUri } from '../../core/uri.js';
import { repairCommand } from '../../core/text/job-command.js';
import type { CallSignal } from '../../ports/call-signal.js';
import type { FencedStore } from '../../ports/signed-writes.js';
import { Damage } from '../damage/damage.js';
import type { ListedChange } from '../records/change-records.js';
import type { Root } from '../records/roots.js';
import { stagingRoots } from '../records/staging-roots.js';
import { headFile } from '../support/heads.js';
import { mapLimit } from '../support/map-limit.js';
import { listDamage } from '../turn/list-queue.js';
import { Poller } from '../turn/polling.js';
import { ConcurrentJobs, Disturbed } from './concurrent-jobs.js';
import type { ReadsContext } from './context.js';
import { Corrections, type FoundFile } from './corrections.js';
import { listDirectories } from './list-directories.js';

export interface CommittedFile extends Position {
  readonly sizeBytes: number;
  readonly lastModifiedMs: number;
}

export interface CommittedFiles {
  /** May be iterated only once. That needs no further request. */
  readonly files: Iterable<CommittedFile>;
  readonly unservedDirectories: number[];
  /** Names the unfinished jobs that the list omits. A repair may still publish them. */
  readonly warnings: string[];
}

interface ListedDamage {
  readonly root: Root;
  readonly names: readonly DamageName[];
}

const maxDirectories = 100_000;
const stagingSegments = `/${defaultStagingKey}/`;

/** A listing that a job has disturbed is retried until both of these limits are reached. */
const patience = { ms: 60_000, tries: 3 };

/**
 * Lists the data files below some directories, with all or none of each job
 * (docs/design/reads.md#change-records).
 */
export async function listCommittedFiles(
  ctx: ReadsContext,
  input: { readonly directories: readonly string[]; readonly skipUnserved?: boolean },
  principal: string,
  cancelled?: CallSignal,
): Promise<CommittedFiles> {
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
  const directories = new ListedDirectories(served);
  const near = ctx.readRoots.all.filter(({ uri }) =>
    directories.outermost.some((directory) => overlaps(uri, directory)),
  );
  // In a wrong staging root, the listing would not see the commits that are running.
  for (const root of near) await ctx.confirmStaging?.(root);
  const poller = new Poller(ctx);
  for (let tries = 1; ; tries++) {
    try {
      const { found, omitted } = await new Listing(ctx, near, directories, cancelled).run();
      return {
        files: positioned(found, directories),
        unservedDirectories,
        warnings: omitted.map(omissionWarning),
      };
    } catch (error) {
      if (!(error instanceof Disturbed)) throw error;
      if (tries >= patience.tries && poller.waitedMs >= patience.ms) throw keptChanging(ctx, error);
    }
    await poller.pause();
  }
}

/** One try to list the directories. */
class Listing {
  readonly #deadlineMs: number;
  readonly #stagings: readonly ConcurrentJobs[];
  #hasWarned = false;

  constructor(
    private readonly ctx: ReadsContext,
    near: readonly Root[],
    private readonly directories: ListedDirectories,
    private readonly cancelled: CallSignal | undefined,
  ) {
    this.#deadlineMs = ctx.clock.monotonicMs() + maxListingMs;
    this.#stagings = stagingRoots(near).map(
      (root) => new ConcurrentJobs(root, directories, ctx.options.recordConcurrency),
    );
  }

  /** @throws Disturbed */
  async run(): Promise<{ readonly found: Iterable<FoundFile>; readonly omitted: readonly ListedChange[] }> {
    const mended = await this.#refuseDamage(await this.#findEndedAndDamage());
    const earlier = new Set(this.#stagings.flatMap(({ publishedEarlier }) => [...publishedEarlier]));
    const corrections = new Corrections(this.ctx, this.directories, earlier);
    // Reading these now avoids listing a large table again and again while one job disturbs every try.
    await corrections.read(this.#openJobs);
    const listed = await this.#list();
    while (await this.#pass((jobs) => jobs.findPublished()));
    await corrections.read(this.#openJobs);
    const published = new Set(this.#stagings.flatMap((jobs) => [...jobs.published]));
    const omitted = corrections.omitted(published);
    // The files that ended the damage may belong to a job that this list omits.
    if (
      omitted[0] !== undefined &&
      mended.some((damage) => damage.mentions((uri) => corrections.isChanged(uri)))
    )
      throw new Disturbed(omitted[0]);
    return { found: corrections.apply(listed, published), omitted };
  }

  /**
   * A damage record is written before its job ends. The last pass finds no further job that has ended, so the
   * damage that is listed beside it includes that of every ended job.
   */
  async #findEndedAndDamage(): Promise<ListedDamage[]> {
    for (;;) {
      const [hasFound, damage] = await Promise.all([
        this.#pass((jobs) => jobs.findEnded()),
        mapLimit(this.#stagings, this.ctx.options.recordConcurrency, async ({ root }) => ({
          root,
          names: await listDamage(root),
        })),
      ]);
      if (!hasFound) return damage;
    }
  }

  /** Returns the damage records that do not affect the directories, or no longer do. */
  async #refuseDamage(listed: readonly ListedDamage[]): Promise<Damage[]> {
    const { ctx, directories } = this;
    const near = await mapLimit(listed, ctx.options.recordConcurrency, ({ root, names }) =>
      Damage.read(
        ctx,
        root,
        names.filter(({ area }) => directories.overlaps(area)),
      ),
    );
    for (const damage of near.flat()) {
      if (await damage.affects(directories))
        throw new CommitterError(
          'TABLE_DAMAGED',
          msg`cannot list the committed files, because ${damage.explanation}`,
        );
    }
    return near.flat();
  }

  get #openJobs(): ListedChange[] {
    return this.#stagings.flatMap(({ open }) => [...open.values()]);
  }

  /**
   * Repeat this until it returns false. One pass is not atomic, so it could find a job, but miss an earlier
   * one on which that job has built.
   */
  async #pass(find: (jobs: ConcurrentJobs) => Promise<boolean>): Promise<boolean> {
    const found = await mapLimit(this.#stagings, this.ctx.options.recordConcurrency, find);
    this.#requireTime();
    return found.includes(true);
  }

  async #list(): Promise<Iterable<FoundFile>> {
    const { readRoots } = this.ctx;
    const { outermost } = this.directories;
    const listed = new PackedList<FoundFile>();
    let objects = 0;
    await listDirectories(this.ctx, outermost, (file, { sizeBytes, lastModifiedMs, isLink }) => {
      objects++;
      this.#requireTime();
      const uri = formatUri(file);
      if (isLink === true && this.directories.positionsOf(uri).length > 0) {
        throw new CommitterError(
          'UNSUPPORTED',
          `cannot list the committed files, because ${uri} is a symbolic link. Replace the link with its target, or read the directory directly`,
        );
      }
      if (readRoots.isStaging(file)) return;
      this.#warnOfOtherStaging(uri);
      listed.add([uri, sizeBytes, lastModifiedMs]);
    });
    // Several directories come from an engine, and each empty partition would cost a request.
    const [only, second] = outermost;
    if (objects === 0 && only !== undefined && second === undefined)
      await refuseFileOrGlob(readRoots.storeOf(only), only);
    return listed;
  }

  #warnOfOtherStaging(uri: string): void {
    const end = uri.indexOf(stagingSegments);
    if (end === -1 || this.#hasWarned) return;
    this.#hasWarned = true;
    const why = `${uri.slice(0, end)} has its own staging root, so the list may include part of a job there. List that directory separately. A daemon needs a root for it (docs/reference/staging.md).`;
    this.ctx.logger.warn('staging root needs attention', { why });
  }

  #requireTime(): void {
    if (this.cancelled?.aborted === true)
      throw new CommitterError('DRAINING', 'the listing stopped, because its caller had disconnected');
    if (this.ctx.clock.monotonicMs() <= this.#deadlineMs) return;
    throw new CommitterError(
      'STORE_UNAVAILABLE',
      `the listing took more than ${maxListingMs / 60_000} minutes, so it may have missed a commit. Retry, or list fewer directories`,
    );
  }
}

function* positioned(found: Iterable<FoundFile>, directories: ListedDirectories): Generator<CommittedFile> {
  for (const [uri, sizeBytes, lastModifiedMs] of found)
    for (const { directory, path } of directories.positionsOf(uri))
      yield { directory, path, sizeBytes, lastModifiedMs };
}

function omissionWarning({ token }: ListedChange): string {
  return `The list omits job ${token}, whose commit has not ended. That job may still be published, even if its driver has died.`;
}

function keptChanging(ctx: ReadsContext, { job: { token, root }, why }: Disturbed): CommitterError {
  const command = repairCommand(ctx, { token, destination: formatUri(root.uri) });
  return new CommitterError(
    'CONCURRENT_OPERATION',
    msg`cannot list the committed files, because job ${token} ${why}. Retry later. If that job has died, end it with ${command}`,
  );
}

/** Rejects a file or a glob, because an empty list for it would look like a table without rows. */
async function refuseFileOrGlob(store: FencedStore, uri: StoreUri): Promise<void> {
  const isGlob = uri.key.includes('*');
  if (!isGlob && !(await isFile(store, uri))) return;
  throw new CommitterError(
    'INVALID_FIELD',
    `cannot list the committed files, because ${formatUri(uri)} is ${isGlob ? 'a glob' : 'a file'}. Name the directory of a table or of a partition`,
  );
}

async function isFile(store: FencedStore, uri: StoreUri): Promise<boolean> {
  // Some stores mark a directory with an empty object of the same name.
  return ((await headFile(store, uri))?.sizeBytes ?? 0) > 0;
}
