import { setTimeout as sleep } from 'node:timers/promises';
import { countByKind, type ObservedRequest, type RequestCounts } from './observed-request.js';
import type { ClassifiedRequest } from './request-kind.js';
import {
  Hold,
  isOfTrial,
  matches,
  Rule,
  type Intervention,
  type RequestMatch,
  type Verdict,
} from './rules.js';

/** Tags a request so that it can be counted separately, for example all requests to the staging root. */
export type Tagger = (request: ObservedRequest) => string;

/** The request log and the fault injection rules of a proxy or a fake server. */
export abstract class RequestLog {
  readonly requests: ObservedRequest[] = [];
  protected inFlight = 0;
  private readonly rules: Rule[] = [];
  private readonly waiters = new Set<(request: ObservedRequest) => void>();

  protected constructor(private readonly who: Tagger | undefined) {}

  // --- the request log ---

  /** Counts the matching requests by kind. Only requests with a `seq` greater than `since` are counted. */
  counts(match: RequestMatch = {}, since = 0): RequestCounts {
    return countByKind(this.select(match, since));
  }

  /** Counts requests by tag and kind, without the daemon's store probes. */
  countsByWho(since = 0): Record<string, RequestCounts> {
    const tags = [...new Set(this.requests.map((request) => request.who))].sort();
    const where = (request: ObservedRequest): boolean => !isOfTrial(request);
    return Object.fromEntries(tags.map((who) => [who, this.counts({ who, where }, since)]));
  }

  /** Returns the matching requests, in the order of arrival. */
  select(match: RequestMatch = {}, since = 0): ObservedRequest[] {
    return this.requests.filter((request) => request.seq > since && matches(match, request));
  }

  /** The `seq` of the latest request, to pass as `since`. */
  get lastSeq(): number {
    return this.requests.length;
  }

  /** Returns the first (or nth) matching request after `since`, and waits for it if it has not arrived yet. */
  async seen(match: RequestMatch, since = 0): Promise<ObservedRequest> {
    const wanted = match.nth ?? 1;
    const past = this.select(match, since);
    const found = past[wanted - 1];
    if (found !== undefined) return found;
    let missing = wanted - past.length;
    return new Promise((resolve) => {
      const waiter = (request: ObservedRequest): void => {
        if (!matches(match, request) || --missing > 0) return;
        this.waiters.delete(waiter);
        resolve(request);
      };
      this.waiters.add(waiter);
    });
  }

  /** Resolves when no request has been in flight for `quietMs`. */
  async idle(quietMs = 200): Promise<void> {
    for (let since = Date.now(), seq = this.lastSeq; Date.now() - since < quietMs;) {
      await sleep(20);
      if (this.inFlight > 0 || this.lastSeq !== seq) {
        since = Date.now();
        seq = this.lastSeq;
      }
    }
  }

  // --- interventions ---

  /**
   * Adds a rule. If several rules match a request, the oldest applies. A plain function is used as the `before` hook.
   */
  on(match: RequestMatch, action: Intervention | NonNullable<Intervention['before']>): Rule {
    const intervention = typeof action === 'function' ? { before: action } : action;
    const rule = new Rule(match, intervention, (gone) => {
      const index = this.rules.indexOf(gone);
      if (index >= 0) this.rules.splice(index, 1);
    });
    this.rules.push(rule);
    return rule;
  }

  /** Holds the first (or nth) matching request before it reaches the server. */
  holdBefore(match: RequestMatch): Hold {
    const hold = new Hold();
    this.on({ nth: 1, ...match }, { before: (request) => hold.hold(request) });
    return hold;
  }

  /** Forwards one request and holds its response, so that it has taken effect but the sender does not know. */
  holdAfter(match: RequestMatch): Hold {
    const hold = new Hold();
    this.on({ nth: 1, ...match }, { after: (request) => hold.hold(request) });
    return hold;
  }

  /** Answers matching requests with this response, without forwarding them to the server. */
  respond(match: RequestMatch, status: number, body?: string, headers?: Record<string, string>): Rule {
    const verdict: Verdict = {
      do: 'respond',
      status,
      ...(body === undefined ? {} : { body }),
      ...(headers === undefined ? {} : { headers }),
    };
    return this.on(match, { before: () => verdict });
  }

  /** Forwards matching requests, but closes the connection instead of returning the response. */
  dropReply(match: RequestMatch): Rule {
    return this.on(match, { after: () => ({ do: 'drop' }) });
  }

  /** Closes the connection of matching requests without forwarding them. */
  dropRequest(match: RequestMatch): Rule {
    return this.on(match, { before: () => ({ do: 'drop' }) });
  }

  /** Removes all rules; requests held now stay held. */
  clearRules(): void {
    this.rules.length = 0;
  }

  // --- for subclasses ---

  /** Adds a new request to the log. */
  protected enter(classified: ClassifiedRequest, method: string, target: string): ObservedRequest {
    const entry: ObservedRequest = {
      ...classified,
      seq: this.requests.length + 1,
      who: '',
      method,
      target,
      at: Date.now(),
    };
    entry.who = this.who?.(entry) ?? '';
    this.requests.push(entry);
    for (const waiter of [...this.waiters]) waiter(entry);
    return entry;
  }

  /** Returns the first rule that applies to a request, and counts the application. */
  protected takeRule(entry: ObservedRequest): Rule | undefined {
    return this.rules.find((candidate) => candidate.take(entry));
  }
}
