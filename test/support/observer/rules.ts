import { probePrefix } from '../../../src/core/layout/staging-layout.js';
import type { RequestKind } from './request-kind.js';
import type { ObservedRequest } from './observed-request.js';

/** Selects requests. A request must match every field that is set. */
export interface RequestMatch {
  /** If `kind` is set without `key`, the daemon's store probes do not match. */
  kind?: RequestKind | readonly RequestKind[];
  /** Matches the request's key, or the prefix of a listing. */
  key?: RegExp | string;
  bucket?: string;
  who?: string;
  where?: (request: ObservedRequest) => boolean;
  /** Selects only the nth matching request since the rule was added, counted from 1. */
  nth?: number;
  /** The maximum number of requests that the rule applies to. The default is no limit. */
  times?: number;
}

/** What to do with an intercepted request or response: let it pass, send another response, or close the connection. */
export type Verdict =
  | { do: 'pass' }
  | { do: 'respond'; status: number; body?: string; headers?: Record<string, string> }
  | { do: 'drop' };

/**
 * Hooks that intercept a request. A hook that returns nothing lets it pass.
 * - `before` runs when the whole request has arrived, or only its headers if the body is over 8 MiB. The request is not
 *   forwarded until the hook returns.
 * - `after` runs when the server has sent its whole response. The response is withheld until the hook returns.
 */
export interface Intervention {
  before?: (request: ObservedRequest) => Verdict | undefined | Promise<Verdict | undefined>;
  after?: (request: ObservedRequest) => Verdict | undefined | Promise<Verdict | undefined>;
}

/** An active fault injection rule. */
export class Rule {
  /** The number of matching requests so far, before `nth` and `times` are applied. */
  seen = 0;
  /** The number of requests that the rule has applied to. */
  applied = 0;

  constructor(
    private readonly match: RequestMatch,
    readonly intervention: Intervention,
    private readonly onRemove: (rule: Rule) => void,
  ) {}

  /** Counts a request, and returns whether the rule applies to it. */
  take(request: ObservedRequest): boolean {
    if (!matches(this.match, request)) return false;
    this.seen += 1;
    if (this.match.nth !== undefined && this.seen !== this.match.nth) return false;
    if (this.match.times !== undefined && this.applied >= this.match.times) return false;
    this.applied += 1;
    return true;
  }

  remove(): void {
    this.onRemove(this);
  }
}

/** Whether the request is part of a daemon's one-time store probe instead of a job. */
export function isOfTrial({ key }: ObservedRequest): boolean {
  return key.includes(probePrefix);
}

export function matches(match: RequestMatch, request: ObservedRequest): boolean {
  if (match.kind !== undefined && ![match.kind].flat().includes(request.kind)) return false;
  if (match.kind !== undefined && match.key === undefined && isOfTrial(request)) return false;
  if (match.bucket !== undefined && match.bucket !== request.bucket) return false;
  if (match.who !== undefined && match.who !== request.who) return false;
  if (match.key !== undefined) {
    const key = request.key === '' ? (request.prefix ?? '') : request.key;
    if (typeof match.key === 'string' ? match.key !== key : !match.key.test(key)) return false;
  }
  return match.where?.(request) ?? true;
}

/** A request that is held, either before it reaches the server or before its response is returned. */
export class Hold {
  /** Resolves when the request is held. */
  readonly held: Promise<ObservedRequest>;
  private readonly verdict: Promise<Verdict>;
  private decide!: (verdict: Verdict) => void;
  private arrive!: (request: ObservedRequest) => void;

  constructor() {
    this.held = new Promise((resolve) => {
      this.arrive = resolve;
    });
    this.verdict = new Promise((resolve) => {
      this.decide = resolve;
    });
  }

  /** Releases the request. If it arrived whole, it is forwarded even if its sender has died since. */
  release(): void {
    this.decide({ do: 'pass' });
  }

  /** Responds with an error instead of the server's response. */
  fail(status: number, body?: string): void {
    this.decide({ do: 'respond', status, ...(body === undefined ? {} : { body }) });
  }

  /** Closes the connection without an answer. */
  drop(): void {
    this.decide({ do: 'drop' });
  }

  /** Called by the rule. Holds the request until the test decides what to do with it. */
  async hold(request: ObservedRequest): Promise<Verdict> {
    this.arrive(request);
    return this.verdict;
  }
}

/** The body of an S3 error. */
export function errorBody(code: string, message: string): string {
  return `<?xml version="1.0" encoding="UTF-8"?>\n<Error><Code>${code}</Code><Message>${message}</Message></Error>`;
}
