import type { Protection } from '../../core/job/protection.js';
import type { InitiateOptions, PutOptions } from '../../ports/object-store.js';
import type { HttpAnswer } from '../http/lean-transport.js';
import { attributeHeaders } from '../requests/attribute-headers.js';
import type { Headers } from './rest-connection.js';

/** Describes the differences between the REST APIs of S3, OSS and Cloud Storage. */
export interface Dialect {
  /** The prefix of the store's vendor-specific headers. */
  readonly prefix: 'x-amz-' | 'x-oss-' | 'x-goog-';
  /**
   * Set if the store's conditions use a version instead of the ETag. The adapter then reports that version as
   * the ETag.
   */
  readonly versions?: Versions;
  /** The headers that make a write succeed only if the key does not exist. */
  readonly ifAbsent: Headers;
  /** Configured headers that are sent with every request. */
  readonly always: Headers;
  /** The headers that protect a new object. What a job asks for takes the place of what is configured. */
  readonly protection: (ofJob: Protection) => Headers;
  /** Additional headers that are sent when creating an output file of a job. */
  readonly output: Headers;
  /** Additional headers that are sent when creating any other object, such as job state. */
  readonly state?: Headers;
  /**
   * Whether every response is known to have a request ID. If false, the connection detects this from the
   * responses.
   */
  readonly namesRequests: boolean;
  /** Whether the response to a batch delete lists the keys that failed or the keys that were deleted. */
  readonly listsDeletions: 'failed' | 'done';
  /**
   * Whether the response to a HEAD is about a symbolic link. It is an error response if the link is broken.
   */
  readonly isLink?: (answer: HttpAnswer) => boolean;
  /**
   * Returns an explanation if the response to a PUT or a GET shows that the bucket ignores the conditions of
   * PUTs.
   */
  readonly ignoredCondition?: (answer: HttpAnswer) => string | undefined;
}

export interface Versions {
  /** The response header that holds an object's version. */
  readonly header: string;
  /** The XML element that holds an object's version in a listing. */
  readonly element: string;
  readonly ifMatch: (version: string) => Headers;
}

/** Returns the headers for creating an object, either with a single PUT or with a multipart upload. */
export function creationHeaders(dialect: Dialect, options: InitiateOptions & PutOptions): Headers {
  const { prefix } = dialect;
  const metadata = (name: string): string => `${prefix}meta-${name}`;
  if (options.like !== undefined) {
    const own = Object.entries(options.metadata ?? {}).map(
      ([name, value]) => [metadata(name), value] as const,
    );
    return Object.assign({}, options.like, Object.fromEntries(own));
  }
  return Object.assign(
    attributeHeaders({ standardPrefix: '', tags: `${prefix}tagging`, metadata }, options),
    dialect.protection(options.attributes?.protection ?? {}),
    options.isOutput === true ? dialect.output : dialect.state,
    conditionHeaders(dialect, options),
  );
}

export function conditionHeaders(
  { ifAbsent, versions }: Dialect,
  { ifNoneMatch, ifMatch }: Pick<PutOptions, 'ifNoneMatch' | 'ifMatch'>,
): Headers {
  const absence = ifNoneMatch === undefined ? {} : ifAbsent;
  if (ifMatch === undefined) return absence;
  return Object.assign({}, absence, versions?.ifMatch(ifMatch) ?? { 'if-match': ifMatch });
}
