import type { InitiateOptions, PutOptions } from '../../ports/object-store.js';
import type { HttpAnswer } from '../http/lean-transport.js';
import type { Headers } from './rest-connection.js';

/** What S3, OSS and Cloud Storage say in other words, or do otherwise. */
export interface Dialect {
  /** What the names of its own headers begin with. */
  readonly prefix: 'x-amz-' | 'x-oss-' | 'x-goog-';
  /** Where conditions name something else than the ETag: that is what the port calls one then. */
  readonly versions?: Versions;
  /** The condition that there is no object of that key. */
  readonly ifAbsent: Headers;
  /** Of each request, by the configuration. */
  readonly always: Headers;
  /** Of each new object, by the configuration. */
  readonly creation: Headers;
  /** Of each file of a job, besides. */
  readonly output: Headers;
  /** Of every other object, besides. */
  readonly state?: Headers;
  /** Each of its answers names the request. Of other stores that is known once one does. */
  readonly namesRequests: boolean;
  /** A signed URL may be sent with a Content-MD5 that its signature doesn't cover. */
  readonly takesUnsignedMd5: boolean;
  /** Which keys the answer to a deletion of many lists. */
  readonly listsDeletions: 'failed' | 'done';
  /** Why the answer to a put shows that its condition was ignored; `undefined` where it doesn't. */
  readonly ignoredCondition?: (answer: HttpAnswer) => string | undefined;
}

export interface Versions {
  /** Of answers about an object. */
  readonly header: string;
  /** Of an entry of a listing. */
  readonly element: string;
  readonly ifMatch: (version: string) => Headers;
}

/** What a new object gets, whether by one put or by an upload. */
export function creationHeaders(
  dialect: Dialect,
  { contentType, metadata = {}, isOutput, ...conditions }: InitiateOptions & PutOptions,
): Headers {
  const headers: Record<string, string> = Object.assign(
    {},
    dialect.creation,
    isOutput === true ? dialect.output : dialect.state,
    conditionHeaders(dialect, conditions),
  );
  if (contentType !== undefined) headers['content-type'] = contentType;
  for (const name in metadata) headers[`${dialect.prefix}meta-${name.toLowerCase()}`] = metadata[name] ?? '';
  return headers;
}

export function conditionHeaders(
  { ifAbsent, versions }: Dialect,
  { ifNoneMatch, ifMatch }: Pick<PutOptions, 'ifNoneMatch' | 'ifMatch'>,
): Headers {
  const absence = ifNoneMatch === undefined ? {} : ifAbsent;
  if (ifMatch === undefined) return absence;
  return Object.assign({}, absence, versions?.ifMatch(ifMatch) ?? { 'if-match': ifMatch });
}
