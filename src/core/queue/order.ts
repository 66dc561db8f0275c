import type { KeyHashes, Ticket } from '../records/ticket.js';
import { intentFor, type Intent, type QueueName } from './layout.js';
import type { Scope } from './scope.js';

/** The rules of the commit queue, which is Lamport's bakery algorithm (docs/decisions/0023). */

export function areasOverlap(own: readonly Intent[], others: readonly Intent[]): boolean {
  return own.some((a) => others.some((b) => a.area.startsWith(b.area) || b.area.startsWith(a.area)));
}

/**
 * Returns false if the intents alone rule out a conflict. If it returns true, compare the tickets with
 * {@link conflicts}.
 */
export function mayConflict(own: readonly Intent[], others: readonly Intent[]): boolean {
  return [...own, ...others].some(({ isExclusive }) => isExclusive) && areasOverlap(own, others);
}

/** What makes a commit wait for appends too. Intents do not show it, so other commits pay nothing for it. */
export interface Dependencies extends KeyHashes {
  /** The directories that the job has read. */
  readonly hasRead?: Scope | undefined;
}

/** Like {@link mayConflict}, from the side of a commit that knows its own dependencies. */
export function mayWaitFor(
  { keyHash, hasRead }: Dependencies,
  own: readonly Intent[],
  others: readonly Intent[],
): boolean {
  return keyHash === undefined && hasRead === undefined
    ? mayConflict(own, others)
    : areasOverlap(withReads(own, hasRead), others);
}

/** Adds the areas that a job has read. They need no announcement, because no commit waits for a reader. */
export function withReads(own: readonly Intent[], hasRead: Scope | undefined): Intent[] {
  return [...own, ...Array.from(hasRead ?? [], ({ uri }) => intentFor(uri, false))];
}

export function haveSameKey(a: KeyHashes, b: KeyHashes): boolean {
  if (a.volumeKeyHash !== undefined && a.volumeKeyHash === b.volumeKeyHash) return true;
  return a.keyHash !== undefined && a.keyHash === b.keyHash;
}

export function conflicts(a: Ticket, b: Ticket): boolean {
  if (haveSameKey(a, b)) return true;
  return (a.isExclusive || b.isExclusive) && a.scope.overlaps(b.scope);
}

/**
 * The number for a new ticket, given the tickets of all jobs that may conflict. It is 0 only if there are no
 * such jobs.
 */
export function nextNumber(rivals: readonly (Ticket | undefined)[]): number {
  return rivals.reduce((highest, ticket) => Math.max(highest, (ticket?.number ?? 0) + 1), 0);
}

export interface TicketHolder extends QueueName {
  readonly ticket: Ticket | undefined;
}

export interface Waiter extends QueueName {
  readonly ticket: Ticket & Dependencies;
}

/**
 * A competing job without a ticket is still choosing its number. That number may turn out lower, so wait for
 * it.
 */
export function mustWaitFor(own: Waiter, rival: TicketHolder): boolean {
  if (rival.ticket === undefined) return true;
  const mayHaveReadIt = own.ticket.hasRead?.overlaps(rival.ticket.scope) === true;
  return (mayHaveReadIt || conflicts(own.ticket, rival.ticket)) && compareTickets(rival, own) < 0;
}

/** The order in which jobs commit. Jobs without a ticket sort last. */
export function compareTickets(a: TicketHolder, b: TicketHolder): number {
  const numberOf = ({ ticket }: TicketHolder): number => ticket?.number ?? Number.MAX_SAFE_INTEGER;
  const byToken = Number(a.token > b.token) - Number(a.token < b.token);
  return numberOf(a) - numberOf(b) || byToken || a.jobAttempt - b.jobAttempt;
}
