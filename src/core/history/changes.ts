import { PackedList } from '../collections/packed-list.js';
import { uriOf, type OutputFile } from '../records/file-entry.js';
import type { Deletion, Plan } from '../records/plan.js';
import { successMarkerName } from '../records/success-marker.js';
import { formatUri, isWithin, joinKey, parentKey, prefixOf, type StoreUri } from '../uri.js';
import { withoutPartitions } from './layout.js';
import type { ChangedDirectory, ChangedFile, PastJob } from './record.js';

/** Collects the files and directories of a job's record in the history. */
export class JobChanges {
  readonly files = new PackedList<ChangedFile>();
  readonly #directories = new Map<string, ChangedDirectory>();
  readonly #overwrites: ReadonlySet<string>;

  constructor(
    private readonly destination: StoreUri,
    private readonly plan: Plan,
  ) {
    this.#overwrites = new Set(plan.overwrites);
  }

  addOutput(file: StoreUri, size: OutputFile['lengthBytes'], id: string): void {
    const path = pathIn(this.destination, file);
    const etag = this.plan.overwrittenEtags.get(uriOf(file));
    if (this.#overwrites.has(uriOf(file))) this.#add(file, { change: 'replaced', path, size, id, etag });
    else this.#add(file, { change: 'added', path, size, id });
  }

  /** Directory markers and the job's own success marker hold no data, so they are left out. */
  addDeletion(file: Deletion): void {
    const path = pathIn(this.destination, file);
    if (file.key.endsWith('/') || path === successMarkerName) return;
    this.#add(file, { change: 'deleted', path, etag: file.etag, modifiedMs: file.lastModifiedMs });
  }

  addVisible(directory: StoreUri, files: number): void {
    this.#entryOf(directory).visible = files;
  }

  get directories(): ChangedDirectory[] {
    return [...this.#directories.values()].sort((a, b) => (a.path < b.path ? -1 : 1));
  }

  /** Whether the job has changed a directory that is neither its destination nor a partition of it. */
  get isDeep(): boolean {
    return [...this.#directories.keys()].some((path) => withoutPartitions(path) !== '');
  }

  #add(file: StoreUri, change: ChangedFile): void {
    this.files.add(change);
    this.#entryOf({ ...file, key: parentKey(file.key) })[change.change]++;
  }

  #entryOf(directory: StoreUri): ChangedDirectory {
    const path = pathIn(this.destination, directory);
    const entry = this.#directories.get(path) ?? { path, added: 0, replaced: 0, deleted: 0 };
    this.#directories.set(path, entry);
    return entry;
  }
}

function pathIn(destination: StoreUri, uri: StoreUri): string {
  return isWithin(destination, uri) ? uri.key.slice(prefixOf(destination).length) : formatUri(uri);
}

/** The URI of a path in a record. */
export function uriIn({ destination }: Pick<PastJob, 'destination'>, path: string): string {
  if (/^\w+:\/\//.test(path)) return path;
  return destination.endsWith('/') ? destination + path : joinKey(destination, path);
}

const shownFacts = [
  'token',
  'jobAttempt',
  'destination',
  'mode',
  'result',
  'reason',
  'principal',
  'description',
  'applicationId',
  'idempotencyKey',
  'followsDeletion',
  'createdAt',
  'decidedAt',
  'endedAt',
  'endedBy',
] as const;

/** A job as operators see it. Its directories are URIs. */
export interface JobInHistory extends Pick<PastJob, (typeof shownFacts)[number]> {
  readonly undoes?: string;
  readonly added: number;
  readonly replaced: number;
  readonly deleted: number;
  readonly written: readonly string[];
  readonly emptied: readonly string[];
  /** The directories that got no file and lost some, but may have kept others. */
  readonly deletedFrom: readonly string[];
  /** How many files of a job that was rolled back are known to have been visible, by directory. */
  readonly wereVisible?: Readonly<Record<string, number>>;
}

export function describePastJob(job: PastJob): JobInHistory {
  const { directories, emptiesDirectories, undo } = job;
  const facts = shownFacts.filter((name) => job[name] !== undefined).map((name) => [name, job[name]]);
  const sum = (change: ChangedFile['change']): number =>
    directories.reduce((total, directory) => total + directory[change], 0);
  const uris = (areWritten: boolean): string[] =>
    directories
      .filter(({ added, replaced }) => added + replaced > 0 === areWritten)
      .map(({ path }) => uriIn(job, path));
  const visible = directories.flatMap(({ path, visible: files }) =>
    files === undefined ? [] : [[uriIn(job, path), files] as const],
  );
  return {
    ...(Object.fromEntries(facts) as PastJob),
    ...(undo && { undoes: undo.of, principal: undo.by }),
    added: sum('added'),
    replaced: sum('replaced'),
    deleted: sum('deleted'),
    written: uris(true),
    emptied: emptiesDirectories === true ? uris(false) : [],
    deletedFrom: emptiesDirectories === true ? [] : uris(false),
    ...(visible.length > 0 && { wereVisible: Object.fromEntries(visible) }),
  };
}

/** Names a few directories, without the table's URI. */
export function showDirectories(uris: readonly string[], table: string, limit = 3): string {
  const name = (uri: string): string =>
    uri === table ? '.' : uri.startsWith(`${table}/`) ? uri.slice(table.length + 1) : uri;
  const more = uris.length > limit ? ` and ${(uris.length - limit).toLocaleString('en-US')} more` : '';
  return uris.slice(0, limit).map(name).join(', ') + more;
}
