import { PackedList } from '../../core/collections/packed-list.js';
import { TextSet } from '../../core/collections/text-set.js';
import type { ListedDirectories } from '../../core/destination/listed-directories.js';
import { everywhere } from '../../core/queue/layout.js';
import { isAmbiguous, recordedUri } from '../../core/queue/spellings.js';
import { decodeChanges, decodeChangesHeader, type Change } from '../../core/records/change-record.js';
import { commitbridgeIdName } from '../../core/records/file-entry.js';
import { isBeingWritten } from '../../core/layout/staging-layout.js';
import { parseUri } from '../../core/uri.js';
import type { ListedChange } from '../records/change-records.js';
import { headOrList } from '../support/heads.js';
import { eachLimit } from '../support/map-limit.js';
import { yieldToEventLoop } from '../support/yield-to-event-loop.js';
import { dateToleranceMs, Disturbed } from './concurrent-jobs.js';
import type { ReadsContext } from './context.js';

export type FoundFile = readonly [uri: string, sizeBytes: number, lastModifiedMs: number];

/** What an unfinished job means for a plain listing of the directories. */
export interface Visibility {
  readonly partlyVisible: boolean;
  readonly deletesFiles: boolean;
}

/** The published jobs, with the times of their decisions. */
type Published = ReadonlyMap<ListedChange, number>;

/** One job's changes in the directories. A file that it overwrites is both added and removed. */
interface JobChanges {
  readonly job: ListedChange;
  readonly files: PackedList<FoundFile>;
  readonly add: TextSet;
  readonly remove: TextSet;
  /** The jobs that remove a file which this job adds. */
  readonly removers: Set<ListedChange>;
  addsElsewhere: boolean;
}

/** A store refuses the signatures of a client whose clock is further off. */
const maxSkewMs = 900_000;
/** A record can have tens of megabytes. */
const readConcurrency = 8;
/** The length of the dash and the UUID that end the name of a server's temporary file. */
const temporarySuffixLength = 37;
const uniqueName = /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}[^/]*$/;

/** What concurrent jobs change in the directories of one listing. */
export class Corrections {
  /** With a million files both here and in the listing, one in 18 million listings meets a hash collision. */
  readonly #all = { add: new TextSet(), remove: new TextSet() };
  readonly #jobs = new Map<ListedChange, JobChanges>();
  /** The same jobs. Those whose files were last looked up come first. */
  readonly #recent: JobChanges[] = [];
  #obstacle: Disturbed | undefined;

  constructor(
    private readonly ctx: Pick<ReadsContext, 'clock' | 'options' | 'readRoots'>,
    private readonly directories: ListedDirectories,
    /** The jobs whose files were all visible before the listing. */
    private readonly publishedEarlier: ReadonlySet<ListedChange>,
  ) {}

  /** @throws Disturbed if a record has expired. */
  async read(jobs: readonly ListedChange[]): Promise<void> {
    const unread = jobs.filter((job) => !this.#jobs.has(job));
    await eachLimit(unread, readConcurrency, async (job) => {
      const { root, key } = job;
      const record = await root.store.get({ bucket: root.staging.bucket, key });
      if (record === undefined) throw new Disturbed(job);
      const changes: JobChanges = {
        job,
        files: new PackedList(),
        add: new TextSet(),
        remove: new TextSet(),
        removers: new Set(),
        addsElsewhere: false,
      };
      this.#jobs.set(job, changes);
      this.#recent.push(changes);
      const { isStagedInBucket } = decodeChangesHeader(record.body, key);
      for (const batch of decodeChanges(record.body, key)) {
        for (const change of batch) this.#note(changes, isStagedInBucket, change);
        await yieldToEventLoop(this.ctx.clock);
      }
    });
  }

  /** Whether the job changes a file in the directories. */
  matters(job: ListedChange): boolean {
    const changes = this.#jobs.get(job);
    return changes !== undefined && changes.add.size + changes.remove.size > 0;
  }

  isChanged(uri: string): boolean {
    const has = (files: TextSet): boolean => files.size > 0 && files.has(uri);
    return has(this.#all.add) || has(this.#all.remove);
  }

  /** @throws Disturbed if the records so far show that a listing could not be corrected now. */
  refuseEarly(): void {
    if (this.#obstacle !== undefined) throw this.#obstacle;
    for (const { job, removers } of this.#jobs.values())
      if (removers.has(job) && !this.publishedEarlier.has(job)) throw new Disturbed(job);
  }

  /** Returns the files with all changes of the published jobs, and none of the others. @throws Disturbed */
  async apply(listed: Iterable<FoundFile>, published: Published): Promise<Iterable<FoundFile>> {
    if (this.#obstacle !== undefined) throw this.#obstacle;
    for (const { job, removers } of this.#jobs.values())
      for (const remover of removers) if (!addsFirst(job, remover, published)) throw new Disturbed(job);
    return this.#corrected(listed, published, await this.#findForeign(listed, published));
  }

  /** Judges each job that matters by a listing that is not corrected. */
  visibility(listed: Iterable<FoundFile>): Map<ListedChange, Visibility> {
    const seen = new Map<JobChanges | undefined, { added: number; kept: number }>();
    for (const [uri, , modifiedMs] of listed) {
      const [adder, remover] = [this.#jobThat('add', uri), this.#jobThat('remove', uri)];
      const isOld = adder === remover && modifiedMs < (adder?.job.writtenMs ?? 0) - dateToleranceMs;
      for (const job of [adder, remover]) if (!seen.has(job)) seen.set(job, { added: 0, kept: 0 });
      const [ofAdder, ofRemover] = [seen.get(adder), seen.get(remover)];
      if (ofAdder !== undefined && !isOld) ofAdder.added++;
      if (ofRemover !== undefined && adder !== remover) ofRemover.kept++;
    }
    const found = new Map<ListedChange, Visibility>();
    for (const [job, changes] of this.#jobs) {
      const { added = 0, kept = 0 } = seen.get(changes) ?? {};
      const isWhole = added === changes.add.size && !changes.addsElsewhere && changes.remove.size === 0;
      const partlyVisible = this.publishedEarlier.has(job) ? kept > 0 : added > 0 && !isWhole;
      if (this.matters(job)) found.set(job, { partlyVisible, deletesFiles: changes.remove.size > 0 });
    }
    return found;
  }

  *#corrected(listed: Iterable<FoundFile>, published: Published, foreign: TextSet): Generator<FoundFile> {
    const publishedRemover = (uri: string, adder: ListedChange | undefined): ListedChange | undefined => {
      const remover = this.#jobThat('remove', uri)?.job;
      return remover !== undefined && remover !== adder && published.has(remover) ? remover : undefined;
    };
    for (const { job, files } of this.#jobs.values()) {
      // The listing has the files of an earlier job, unless someone has deleted them since it died.
      if (!published.has(job) || this.publishedEarlier.has(job)) continue;
      for (const file of files) if (publishedRemover(file[0], job) === undefined) yield file;
    }
    for (const file of listed) {
      const [uri] = file;
      if (isBeingWritten(uri) && this.isChanged(uri.slice(0, -temporarySuffixLength))) continue;
      const adder = this.#jobThat('add', uri)?.job;
      if (adder !== undefined && !this.publishedEarlier.has(adder) && !foreign.has(uri)) continue;
      const remover = publishedRemover(uri, adder);
      if (remover === undefined || this.#isYounger(file, remover)) yield file;
    }
  }

  /** Such a file is not the one that the job deletes. On a disk, an old file may have any date. */
  #isYounger([, , modifiedMs]: FoundFile, { writtenMs }: ListedChange): boolean {
    const isInFuture = modifiedMs > this.ctx.clock.nowMs() + maxSkewMs;
    return modifiedMs > writtenMs + dateToleranceMs && !isInFuture;
  }

  /** Finds the files that other programs wrote under an unpublished job's names. @throws Disturbed */
  async #findForeign(listed: Iterable<FoundFile>, published: Published): Promise<TextSet> {
    const foreign = new TextSet();
    const doubtful: string[] = [];
    const hidesFiles = this.#recent.some(({ job, add }) => add.size > 0 && !published.has(job));
    for (const [uri] of hidesFiles ? listed : []) {
      const adder = uniqueName.test(uri) ? undefined : this.#jobThat('add', uri);
      if (adder !== undefined && !published.has(adder.job)) doubtful.push(uri);
    }
    const sizes = new Map<string, number>();
    let ownFiles = 0;
    await eachLimit(doubtful, this.ctx.options.recordConcurrency, async (uri) => {
      const file = parseUri(uri, 'uri');
      const found = await headOrList(this.ctx.readRoots.storeOf(file), file);
      if (found === undefined || found.denial !== undefined) return;
      if (commitbridgeIdName in found.metadata) ownFiles++;
      else sizes.set(uri, found.sizeBytes);
    });
    // A gateway may drop all metadata. Only another size then shows that the job has not written a file.
    for (const { job, files: added } of ownFiles === 0 && sizes.size > 0 ? this.#recent : [])
      for (const [uri, sizeBytes] of added) if (sizes.get(uri) === sizeBytes) throw new Disturbed(job);
    for (const uri of sizes.keys()) foreign.add(uri);
    return foreign;
  }

  #jobThat(kind: 'add' | 'remove', uri: string): JobChanges | undefined {
    if (this.#all[kind].size === 0 || !this.#all[kind].has(uri)) return undefined;
    const index = this.#recent.findIndex((changes) => changes[kind].has(uri));
    if (index > 0) this.#recent.unshift(...this.#recent.splice(index, 1));
    return this.#recent[0];
  }

  #note(changes: JobChanges, isStagedInBucket: boolean | undefined, change: Change): void {
    const { job } = changes;
    const isBesideStaging = job.area !== everywhere && isStagedInBucket !== false;
    const [kind, written] =
      'add' in change ? (['add', change.add] as const) : (['remove', change.remove] as const);
    const uri = recordedUri(job.root, written, isBesideStaging);
    if (this.directories.positionsOf(uri).length === 0) {
      changes.addsElsewhere ||= kind === 'add';
      return;
    }
    if (isBesideStaging && isStagedInBucket === undefined && isAmbiguous(job.root, written)) {
      const why = "writes the same path, and an access point's alias hides in which bucket";
      this.#obstacle ??= new Disturbed(job, why);
    }
    if (this.#all[kind].has(uri) && !changes[kind].has(uri)) this.#obstacle ??= new Disturbed(job);
    this.#all[kind].add(uri);
    changes[kind].add(uri);
    if ('add' in change) changes.files.add([uri, change.size, job.writtenMs]);
    const remover = this.#jobThat('remove', uri);
    if (remover !== undefined) this.#jobThat('add', uri)?.removers.add(remover.job);
  }
}

/**
 * Whether a name that one job adds and another removes is published before it is removed. Such jobs commit
 * one after the other. The store's dates may have whole seconds, so the daemons' clocks settle a tie.
 */
function addsFirst(adder: ListedChange, remover: ListedChange, published: Published): boolean {
  const [addedMs, removedMs] = [published.get(adder), published.get(remover)];
  if (addedMs === undefined) return false;
  if (adder === remover || removedMs === undefined) return true;
  return (remover.writtenMs - adder.writtenMs || removedMs - addedMs) > 0;
}
