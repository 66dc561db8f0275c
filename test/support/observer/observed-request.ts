import { requestKinds, type ClassifiedRequest, type RequestKind } from './request-kind.js';

/** A request in the observer's log. */
export interface ObservedRequest extends ClassifiedRequest {
  /** The sequence number, counted from 1 in the order of arrival. */
  seq: number;
  /** The tag that the observer's `who` function returned, or '' if there is no such function. */
  who: string;
  method: string;
  /** Path and query as sent. */
  target: string;
  /** The arrival time, in ms since the epoch. */
  at: number;
  /** The request's Content-Length, if it has one. */
  bodyBytes?: number;
  /** The server's HTTP status. Undefined until the server responds, or if the request never reached it. */
  status?: number;
  /** How the request ended for the sender. Undefined while it is in flight. */
  outcome?: 'answered' | 'answered_by_rule' | 'dropped' | 'sender_gone' | 'server_unreachable';
}

export type RequestCounts = Partial<Record<RequestKind, number>>;

/** Counts requests by kind, in the order of `requestKinds`. Kinds with no requests are omitted. */
export function countByKind(requests: Iterable<ObservedRequest>): RequestCounts {
  const counts = new Map<RequestKind, number>();
  for (const { kind } of requests) counts.set(kind, (counts.get(kind) ?? 0) + 1);
  return Object.fromEntries(
    requestKinds.filter((kind) => counts.has(kind)).map((kind) => [kind, counts.get(kind)]),
  );
}

/** Matches the keys that commitTask writes: a task record or a record group. */
export const taskRecordKey = /(?:\/tasks\/|\/opened\/.*-tasks-)/;
