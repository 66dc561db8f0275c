import { PackedList } from '../../core/collections/packed-list.js';
import { TextSet } from '../../core/collections/text-set.js';
import type { ListedDirectories } from '../../core/destination/listed-directories.js';
import { CommitterError, msg } from '../../core/errors.js';
import { maxListingMs } from '../../core/layout/change-layout.js';
import type { DamageName } from '../../core/layout/damage-layout.js';
import { defaultStagingKey } from '../../core/layout/staging-layout.js';
import { formatUri, type StoreUri } from '../../core/uri.js';
import type { CallSignal } from '../../ports/call-signal.js';
import type { FencedStore } from '../../ports/signed-writes.js';
import { Damage } from '../damage/damage.js';
import type { ListedChange } from '../records/change-records.js';
import type { Root } from '../records/roots.js';
import { stagingRoots } from '../records/staging-roots.js';
import { headFile } from '../support/heads.js';
import { mapLimit } from '../support/map-limit.js';
import { listDamage } from '../turn/list-queue.js';
import { ConcurrentJobs, Disturbed } from './concurrent-jobs.js';
import type { ReadsContext } from './context.js';
import { Corrections, type FoundFile, type Visibility } from './corrections.js';
import { listDirectories } from './list-directories.js';

/** A job that changes the directories, and has not ended. */
export interface Unfinished extends Visibility {
  readonly job: ListedChange;
  readonly renewedMs: number;
}

interface ListedDamage {
  readonly root: Root;
  readonly names: readonly DamageName[];
}

const stagingSegments = `/${defaultStagingKey}/`;
/** Passes after this many find no younger job, so that they end on a busy table. */
const openPasses = 2;

/** One try to list the directories. */
export class Listing {
  readonly #deadlineMs: number;
  readonly #stagings: readonly ConcurrentJobs[];
  #damage: readonly ListedDamage[] = [];
  #hasWarned = false;

  private constructor(
    private readonly ctx: ReadsContext,
    near: readonly Root[],
    private readonly directories: ListedDirectories,
    private readonly cancelled: CallSignal | undefined,
  ) {
    this.#deadlineMs = ctx.clock.monotonicMs() + maxListingMs;
    this.#stagings = stagingRoots(near).map((root) => new ConcurrentJobs(ctx, root, directories));
  }

  /** Sends the first round of requests. */
  static async begin(
    ctx: ReadsContext,
    near: readonly Root[],
    directories: ListedDirectories,
    cancelled: CallSignal | undefined,
  ): Promise<Listing> {
    const listing = new Listing(ctx, near, directories, cancelled);
    await listing.#discoverWithDamage();
    return listing;
  }

  /** True if no job can have changed the directories since this time of the monotonic clock. */
  isQuietSince(sinceMs: number): boolean {
    return (
      this.ctx.clock.monotonicMs() - sinceMs <= maxListingMs &&
      this.#damage.every(({ names }) => !names.some(({ area }) => this.directories.overlaps(area))) &&
      this.#openJobs.every((job) => this.ctx.endedJobs.hadEnded(job, sinceMs))
    );
  }

  /** @throws Disturbed */
  async run(): Promise<{ readonly found: Iterable<FoundFile>; readonly omitted: readonly ListedChange[] }> {
    const { corrections, mended } = await this.#prepare();
    // This avoids listing a large table again and again while one job disturbs every try.
    corrections.refuseEarly();
    const listed = await this.#list();
    for (const jobs of this.#stagings) jobs.openHorizon();
    // One pass is not atomic, so it could find a job, but miss an earlier one on which that job has built.
    for (let pass = 1, hasFound = true; hasFound; pass++) {
      await this.#inEach((jobs) => jobs.discover());
      if (pass === openPasses) for (const jobs of this.#stagings) jobs.closeHorizon();
      await corrections.read(this.#openJobs);
      const found = await this.#inEach((jobs) => jobs.findPublished((job) => corrections.matters(job)));
      hasFound = found.includes(true);
    }
    const published = new Map(this.#stagings.flatMap((jobs) => [...jobs.published]));
    const omitted = this.#openJobs.filter((job) => corrections.matters(job) && !published.has(job));
    // The files that ended the damage may belong to a job that this list omits.
    if (
      omitted[0] !== undefined &&
      mended.some((damage) => damage.mentions((uri) => corrections.isChanged(uri)))
    )
      throw new Disturbed(omitted[0]);
    return { found: await corrections.apply(listed, published), omitted };
  }

  /** Lists the directories only if there is such a job. @throws Disturbed */
  async unfinished(): Promise<Unfinished[]> {
    const { corrections } = await this.#prepare();
    if (!this.#openJobs.some((job) => corrections.matters(job))) return [];
    const renewals = new Map(this.#stagings.flatMap(({ renewedMs }) => [...renewedMs]));
    return Array.from(corrections.visibility(await this.#list()), ([job, visibility]) => ({
      ...visibility,
      job,
      renewedMs: renewals.get(job) ?? 0,
    }));
  }

  /**
   * Ignores the jobs that have ended, and reads the records of the others. A damage record is written before
   * its job ends. The last pass finds no further job that has ended, so its damage includes that of them all.
   */
  async #prepare(): Promise<{ readonly corrections: Corrections; readonly mended: readonly Damage[] }> {
    for (let pass = 1; (await this.#inEach((jobs) => jobs.findEnded())).includes(true); pass++) {
      if (pass === 1) for (const jobs of this.#stagings) jobs.closeHorizon();
      await this.#discoverWithDamage();
    }
    const mended = await this.#refuseDamage(this.#damage);
    const earlier = new Set(this.#stagings.flatMap(({ publishedEarlier }) => [...publishedEarlier]));
    const corrections = new Corrections(this.ctx, this.directories, earlier);
    await corrections.read(this.#openJobs);
    return { corrections, mended };
  }

  async #discoverWithDamage(): Promise<void> {
    [this.#damage] = await Promise.all([
      this.#inEach(async ({ root }) => ({ root, names: await listDamage(root) })),
      this.#inEach((jobs) => jobs.discover()),
    ]);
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

  async #inEach<T>(step: (jobs: ConcurrentJobs) => Promise<T>): Promise<T[]> {
    const results = await mapLimit(this.#stagings, this.ctx.options.recordConcurrency, step);
    this.#requireTime();
    return results;
  }

  async #list(): Promise<Iterable<FoundFile>> {
    const { readRoots } = this.ctx;
    const { outermost } = this.directories;
    const listed = new PackedList<FoundFile>();
    let objects = 0;
    const { mayRepeat } = await listDirectories(
      this.ctx,
      this.directories,
      (file, { sizeBytes, lastModifiedMs, isLink }) => {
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
      },
    );
    // Several directories come from an engine, and each empty partition would cost a request.
    const [only, second] = outermost;
    if (objects === 0 && only !== undefined && second === undefined)
      await refuseFileOrGlob(readRoots.storeOf(only), only);
    return mayRepeat ? withoutRepeats(listed) : listed;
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

function withoutRepeats(files: Iterable<FoundFile>): Iterable<FoundFile> {
  const seen = new TextSet();
  const distinct = new PackedList<FoundFile>();
  for (const file of files) {
    if (!seen.has(file[0])) distinct.add(file);
    seen.add(file[0]);
  }
  return distinct;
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
