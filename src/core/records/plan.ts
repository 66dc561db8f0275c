import * as z from 'zod';
import { canonicalJson, sha256Hex, type Json } from '../canonical-json.js';
import type { JobToken, TaskAttempt, TaskName } from '../ids.js';
import { PackedList } from '../packed-list.js';
import { utf8Bytes } from '../utf8.js';
import { decodeJson, encodeJson, unreadable } from './codec.js';
import { splitLines } from './lines.js';

/** An attempt that the decision publishes, and the record that says what its files are. */
export interface Winner {
  /** The job attempt under which the record lies. */
  readonly jobAttempt: number;
  readonly attempt: TaskAttempt;
  readonly files: number;
  readonly bytes: number;
  /** {@link pendingSetDigest} of the record. */
  readonly digest: string;
  /** The claim that holds the record, with `TASK_RECORDS_DRIVER`; otherwise it is the attempt's own. */
  readonly claim?: string | undefined;
}

/** An object that `replace` removes after publication, as it was when the plan was made. */
export interface Deletion {
  readonly scheme: string;
  readonly bucket: string;
  readonly key: string;
  readonly etag: string;
  /** Missing in plans of older versions. */
  readonly lastModifiedMs?: number | undefined;
}

/** Entries of one kind as lines of the plan: there may be hundreds of thousands. */
abstract class EntryList<Kind extends string, Entry> implements Iterable<Entry> {
  readonly #lines = new PackedList<Readonly<Record<Kind, Entry>>>();

  constructor(
    private readonly kind: Kind,
    entries: Iterable<Entry>,
  ) {
    for (const entry of entries) this.add(entry);
  }

  get length(): number {
    return this.#lines.length;
  }

  get lines(): Pick<PackedList<unknown>, 'blocks' | 'byteLength'> {
    return this.#lines;
  }

  add(entry: Entry): void {
    this.#lines.add({ [this.kind]: this.inOrder(entry) } as Readonly<Record<Kind, Entry>>);
  }

  *[Symbol.iterator](): Generator<Entry> {
    for (const line of this.#lines) yield line[this.kind];
  }

  /** With its fields in the order of canonicalJson. */
  protected abstract inOrder(entry: Entry): Entry;
}

/** In the order of tasks. */
export class WinnerList extends EntryList<'winner', Winner> {
  constructor(winners: Iterable<Winner> = []) {
    super('winner', winners);
  }

  protected inOrder({ attempt, bytes, claim, digest, files, jobAttempt }: Winner): Winner {
    const { id, number, task } = attempt;
    return { attempt: { id, number, task }, bytes, claim, digest, files, jobAttempt };
  }
}

export class DeletionList extends EntryList<'deletion', Deletion> {
  constructor(deletions: Iterable<Deletion> = []) {
    super('deletion', deletions);
  }

  protected inOrder({ bucket, etag, key, lastModifiedMs, scheme }: Deletion): Deletion {
    return { bucket, etag, key, lastModifiedMs, scheme };
  }
}

/** plan-HASH: immutable, written before the decision that names it. */
export interface Plan {
  readonly token: JobToken;
  readonly jobAttempt: number;
  readonly winners: WinnerList;
  readonly deletions: DeletionList;
  /**
   * Final keys that held an object, as URIs. An entry that is also a deletion is a file on a disk where the job needs a
   * directory.
   */
  readonly overwrites: readonly string[];
  /** ETags of those objects, by URI: none in plans of older versions. */
  readonly overwrittenEtags: ReadonlyMap<string, string>;
}

export function isListed({ winners }: Plan, { task, number, id }: TaskAttempt): boolean {
  for (const { attempt } of winners)
    if (attempt.task === task && attempt.number === number && attempt.id === id) return true;
  return false;
}

const format = 'commitbridge/plan/1';
const count = z.int().nonnegative();

const headerSchema = z.object({
  format: z.literal(format),
  token: z.string(),
  jobAttempt: count,
  winners: count,
  deletions: count,
  overwrites: count,
});
const lineSchema = z.union([
  z.object({
    winner: z.object({
      jobAttempt: count,
      attempt: z.object({ task: z.string(), number: count, id: z.string() }),
      files: count,
      bytes: count,
      digest: z.string(),
      claim: z
        .string()
        .regex(/^[0-9a-f]{64}$/)
        .optional(),
    }),
  }),
  z.object({
    deletion: z.object({
      ...{ scheme: z.string(), bucket: z.string(), key: z.string(), etag: z.string() },
      lastModifiedMs: z.number().optional(),
    }),
  }),
  z.object({ overwrites: z.string(), etag: z.string().optional() }),
]);

const chunkLength = 64 * 1024;

/** JSON lines, so that a plan of any size can be read as a stream. The same plan is the same bytes. */
export function encodePlan(plan: Plan): { readonly body: Uint8Array; readonly hash: string } {
  const { winners, deletions, overwrites } = plan;
  const header = encodeJson({
    deletions: deletions.length,
    format,
    jobAttempt: plan.jobAttempt,
    overwrites: overwrites.length,
    token: plan.token,
    winners: winners.length,
  });
  const rest = [...chunksOf(linesOf(plan))];
  const lengths = [header, winners.lines, deletions.lines, ...rest].map(({ byteLength }) => byteLength);
  // Winners and deletions are most of it: they are unpacked to their place, not held besides.
  const body = Buffer.allocUnsafeSlow(lengths.reduce((sum, length) => sum + length, 0));
  let end = 0;
  const append = (chunk: Uint8Array): void => {
    body.set(chunk, end);
    end += chunk.byteLength;
  };
  append(header);
  for (const { lines } of [winners, deletions]) for (const block of lines.blocks()) append(block);
  rest.forEach(append);
  return { body, hash: sha256Hex(body) };
}

/** What follows the lists that are lines already. */
function* linesOf({ overwrites, overwrittenEtags }: Plan): Generator<Json> {
  for (const uri of overwrites) {
    const etag = overwrittenEtags.get(uri);
    yield { overwrites: uri, ...(etag !== undefined && { etag }) };
  }
}

/** The text of many lines, whole and in pieces, would take several times its size. */
function* chunksOf(lines: Iterable<Json>): Generator<Uint8Array> {
  let text = '';
  for (const line of lines) {
    text += `${canonicalJson(line)}\n`;
    if (text.length < chunkLength) continue;
    yield utf8Bytes(text);
    text = '';
  }
  yield utf8Bytes(text);
}

/** Reads a plan and checks it against its hash and its own counts: a cut plan is never taken for a small one. */
export function decodePlan(body: Uint8Array, hash: string, where: string): Plan {
  if (sha256Hex(body) !== hash) throw unreadable(where, 'its content does not have the hash of its name');
  let header: z.infer<typeof headerSchema> | undefined;
  const winners = new WinnerList();
  const deletions = new DeletionList();
  const overwrites: string[] = [];
  const overwrittenEtags = new Map<string, string>();
  for (const text of splitLines(body)) {
    if (header === undefined) {
      header = decodeJson(headerSchema, text, where);
      continue;
    }
    const line = decodeJson(lineSchema, text, where);
    if ('winner' in line) {
      const { attempt, ...rest } = line.winner;
      winners.add({ ...rest, attempt: { ...attempt, task: attempt.task as TaskName } });
    } else if ('deletion' in line) deletions.add(line.deletion);
    else {
      overwrites.push(line.overwrites);
      if (line.etag !== undefined) overwrittenEtags.set(line.overwrites, line.etag);
    }
  }
  if (
    winners.length !== header?.winners ||
    deletions.length !== header.deletions ||
    overwrites.length !== header.overwrites
  ) {
    throw unreadable(where, 'its lines are not as many as its first line says');
  }
  const { token, jobAttempt } = header;
  return { token: token as JobToken, jobAttempt, winners, deletions, overwrites, overwrittenEtags };
}
