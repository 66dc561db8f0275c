import type { AppContext } from '../app/app.js';
import type { CommitHeader, CommitJobResult } from '../app/job/commit-job.js';
import { CommitWithNames } from '../app/job/commit-with-names.js';
import { CommitWithPendingsets } from '../app/job/commit-with-pendingsets.js';
import { NamedReads } from '../core/job/named-reads.js';
import { CommitterError } from '../core/errors.js';
import * as decode from './decode.js';
import type { CheckCommitRequest__Output } from './generated/commitbridge/v1/CheckCommitRequest.js';
import type { CommitJobHeader__Output } from './generated/commitbridge/v1/CommitJobHeader.js';
import type { CommitJobWithPendingsetsRequest__Output } from './generated/commitbridge/v1/CommitJobWithPendingsetsRequest.js';
import type { CommitJobWithReadsRequest__Output } from './generated/commitbridge/v1/CommitJobWithReadsRequest.js';
import type { Pendingsets__Output } from './generated/commitbridge/v1/Pendingsets.js';
import type { CallContext } from './server/call-context.js';

type Commit = CommitWithPendingsets | CommitWithNames;

export async function receivePendingsets(
  ctx: AppContext,
  messages: AsyncIterable<CommitJobWithPendingsetsRequest__Output>,
  { principal }: CallContext,
  cancelled: AbortSignal,
): Promise<CommitJobResult> {
  const rpc = 'CommitJobWithPendingsets';
  let commit: Commit | undefined;
  for await (const { header, batch } of messages) {
    if (commit === undefined) commit = await begin(ctx, requireHeader(header, rpc), {}, principal);
    else addWinners(commit, batch, rpc);
  }
  if (commit === undefined) throw emptyStream(rpc);
  return commit.commit(cancelled);
}

export async function receiveWithReads(
  ctx: AppContext,
  messages: AsyncIterable<CommitJobWithReadsRequest__Output>,
  { principal }: CallContext,
  cancelled: AbortSignal,
): Promise<CommitJobResult> {
  return (await collectWithReads(ctx, messages, principal, 'CommitJobWithReads')).commit(cancelled);
}

export async function receiveCheck(
  ctx: AppContext,
  messages: AsyncIterable<CheckCommitRequest__Output>,
  { principal }: CallContext,
): Promise<string[]> {
  async function* unwrapped(): AsyncGenerator<CommitJobWithReadsRequest__Output> {
    for await (const { commit } of messages) yield commit ?? {};
  }
  return (await collectWithReads(ctx, unwrapped(), principal, 'CheckCommit')).check();
}

async function collectWithReads(
  ctx: AppContext,
  messages: AsyncIterable<CommitJobWithReadsRequest__Output>,
  principal: string,
  rpc: string,
): Promise<Commit> {
  let begun: { readonly commit: Commit; readonly named: NamedReads } | undefined;
  for await (const { header, batch, reads } of messages) {
    if (begun === undefined) {
      const { readCount, keepNewFiles, holdsOnlyCopy, onlyCopyIsDoubtful, listPaths, ...rest } =
        requireHeader(header, rpc);
      const ofCommit = requireHeader(rest.commit, rpc);
      const { destination } = decode.jobRef(ofCommit.job);
      const onlyCopy = holdsOnlyCopy ? (onlyCopyIsDoubtful ? 'perhaps' : 'yes') : 'no';
      const named = new NamedReads(destination, decode.wholeNumber(readCount), keepNewFiles, onlyCopy);
      begun = { named, commit: await begin(ctx, ofCommit, { readFiles: named.files, listPaths }, principal) };
    } else if (reads === null || reads === undefined) addWinners(begun.commit, batch, rpc);
    else begun.named.add(reads.directories.map(decode.readDirectory), reads.freePaths);
  }
  if (begun === undefined) throw emptyStream(rpc);
  begun.named.end();
  return begun.commit;
}

function begin(
  ctx: AppContext,
  header: CommitJobHeader__Output,
  more: Pick<CommitHeader, 'readFiles' | 'listPaths'>,
  principal: string,
): Promise<Commit> {
  const input = {
    job: decode.jobRef(header.job),
    pendingsetCount: decode.wholeNumber(header.pendingsetCount),
    readAge: decode.readAge(header.readAge),
    hasNoRows: header.hasNoRows,
    origin: decode.origin(header.origin),
    ...more,
  };
  return (header.namesAttempts ? CommitWithNames : CommitWithPendingsets).begin(ctx, input, principal);
}

function addWinners(commit: Commit, batch: Pendingsets__Output | null | undefined, rpc: string): void {
  if (batch === null || batch === undefined)
    throw new CommitterError('INVALID_FIELD', `every ${rpc} message after the header must contain a batch`);
  if (commit instanceof CommitWithNames) commit.add(batch.attempts.map(decode.attemptRef));
  else commit.add(batch.pendingsets);
}

function requireHeader<T>(header: T | null | undefined, rpc: string): T {
  if (header !== null && header !== undefined) return header;
  throw new CommitterError('INVALID_FIELD', `the first message of ${rpc} must be its header`);
}

function emptyStream(rpc: string): CommitterError {
  return new CommitterError('INVALID_FIELD', `the ${rpc} stream ended without any message`);
}
