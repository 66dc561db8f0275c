import { LRUCache } from 'lru-cache';
import type { LogFields, Logger } from '../ports/logger.js';

/** A recent warning or error. Identical occurrences are merged into one entry with a count. */
export interface RecentError {
  /** The `message` field of the log record. */
  readonly message: string;
  /** The RPC, store or host that the error concerns. */
  readonly about?: string;
  /** The cause from the log record, or an empty string if it has none. */
  readonly why: string;
  /** The token of the affected job. */
  readonly job?: string;
  readonly times: number;
  /** The time of the latest occurrence, in milliseconds since the epoch. */
  readonly atMs: number;
}

/**
 * The most entries to keep per log message, so that thousands of errors from one broken client do not push
 * out all others.
 */
const keptPerMessage = 10;
const keptMessages = 40;
const maxText = 600;

/**
 * A logger that forwards every record and keeps recent warnings, errors and rejected calls for the status
 * page.
 */
export class RecentErrors implements Logger {
  /** Entries grouped by log message, and then by subject, cause and job. */
  readonly #errors = new LRUCache<string, LRUCache<string, RecentError>>({ max: keptMessages });

  constructor(
    private readonly logger: Logger,
    private readonly nowMs: () => number,
  ) {}

  /** All entries, newest first. */
  get all(): RecentError[] {
    return [...this.#errors.values()]
      .flatMap((errors) => [...errors.values()])
      .sort((a, b) => b.atMs - a.atMs);
  }

  debug(message: string, fields?: LogFields): void {
    this.logger.debug(message, fields);
  }

  info(message: string, fields?: LogFields): void {
    // A rejected call is logged at info level because the daemon is healthy, but an operator still wants to
    // see it.
    if (message === 'rpc refused') this.#remember(message, fields);
    this.logger.info(message, fields);
  }

  warn(message: string, fields?: LogFields): void {
    this.#remember(message, fields);
    this.logger.warn(message, fields);
  }

  error(message: string, fields?: LogFields): void {
    this.#remember(message, fields);
    this.logger.error(message, fields);
  }

  #remember(message: string, fields: LogFields = {}): void {
    const why = textOf(fields);
    const job = typeof fields['job'] === 'string' ? { job: fields['job'].slice(0, maxText) } : {};
    const about = aboutOf(fields);
    const name = JSON.stringify([about, why, job]);
    const alike = this.#errors.get(message) ?? new LRUCache<string, RecentError>({ max: keptPerMessage });
    const times = (alike.get(name)?.times ?? 0) + 1;
    alike.set(name, { message, ...about, why, ...job, times, atMs: this.nowMs() });
    this.#errors.set(message, alike);
  }
}

function aboutOf({ rpc, store, peer }: LogFields): Pick<RecentError, 'about'> {
  const about = rpc ?? store ?? (typeof peer === 'string' ? peer.replace(/:\d+$/, '') : undefined);
  return typeof about === 'string' ? { about } : {};
}

/** Returns the cause of a log record. Records store it under different field names. */
function textOf({ details, why, error, text, example }: LogFields): string {
  const field = [details, why, error, text, example].find((each) => each !== undefined && each !== '');
  const cause = field instanceof Error ? field.message : typeof field === 'string' ? field : '';
  return withoutSecrets(cause).slice(0, maxText);
}

/**
 * Removes the query and the user info from URLs, because they may contain a valid signature or a password.
 */
function withoutSecrets(text: string): string {
  return text.replaceAll(/(\bhttps?:\/\/)(?:[^\s/@]*@)?([^\s?]*)(?:\?\S*)?/g, '$1$2');
}
