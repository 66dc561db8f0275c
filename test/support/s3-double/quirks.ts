import { setTimeout as sleep } from 'node:timers/promises';
import { compareUtf8 } from '../../../src/core/text/utf8.js';
import { xmlDocument } from '../oss-double/xml.js';
import type { KnownCall, S3Answer } from '../aws-rules/index.js';

export type Respond = (call: KnownCall) => Promise<S3Answer>;

/** Ways in which real servers respond differently from S3. Each quirk wraps the fake server's request handler. */
export const quirks = {
  /** If-None-Match is checked when a PUT arrives, and the object is written later. */
  'racy-conditional-put': (inner) => async (call) => {
    if (call.method !== 'PUT' || call.headers['if-none-match'] === undefined) return inner(call);
    if ((await inner({ ...call, kind: 'head', method: 'HEAD' })).status !== 404) return inner(call);
    await sleep(50);
    return inner(without(call, 'if-none-match'));
  },

  'drops-tags-of-uploads': (inner) => (call) =>
    inner(call.query.has('uploads') ? without(call, 'x-amz-tagging') : call),

  'drops-metadata': (inner) => (call) => inner(without(call, 'x-amz-meta-commitbridge-id')),

  'ignores-if-match-on-put': (inner) => (call) =>
    inner(call.method === 'PUT' ? without(call, 'if-match') : call),

  'ignores-condition-of-complete': (inner) => (call) =>
    inner(isComplete(call) ? without(call, 'if-none-match') : call),

  'clock-ahead': (inner) => async (call) => {
    const answer = await inner(call);
    if (call.method !== 'HEAD' || answer.status === 404) return answer;
    const date = new Date(Date.now() + 20_000).toUTCString();
    return { ...answer, headers: { ...answer.headers, 'last-modified': date } };
  },

  'no-conditions': (inner) => (call) => inner(without(without(call, 'if-match'), 'if-none-match')),

  'ignores-etags-in-batches': (inner) => (call) =>
    call.query.has('delete')
      ? inner({ ...call, body: Buffer.from(call.body.toString().replace(/<ETag>.*?<\/ETag>/g, '')) })
      : inner(call),

  'refuses-if-match-of-multipart': (inner) => (call) =>
    call.method === 'DELETE' && /-\d+"$/.test(call.headers['if-match'] ?? '')
      ? error(412, 'PreconditionFailed')
      : inner(call),

  /** No server is known to do this. Only a real job can detect it, because the probes' keys contain no `=`. */
  'ignores-conditional-deletes-of-files': (inner) => (call) =>
    call.method === 'DELETE' && call.key.includes('=') && 'if-match' in call.headers
      ? Promise.resolve({ status: 204 })
      : inner(call),

  'refuses-quoted-if-match': (inner) => (call) =>
    call.method === 'PUT' && call.headers['if-match']?.startsWith('"') === true
      ? error(412, 'PreconditionFailed')
      : inner(call),

  'no-such-key-for-ended-uploads': (inner) => async (call) => {
    const answer = await inner(call);
    return call.method !== 'POST' && textOf(answer).includes('NoSuchUpload')
      ? error(404, 'NoSuchKey')
      : answer;
  },

  'internal-error-for-ended-uploads': (inner) => async (call) => {
    const answer = await inner(call);
    return isComplete(call) && textOf(answer).includes('NoSuchUpload') ? error(500, 'InternalError') : answer;
  },

  'empty-etag-of-complete': rewriting(isComplete, (xml) => xml.replace(/<ETag>.*<\/ETag>/, '<ETag></ETag>')),

  'encodes-uploads-silently': rewriting(isUploadListing, (xml) =>
    xml.replace('<EncodingType>url</EncodingType>', ''),
  ),

  'encodes-objects-silently': rewriting(isObjectListing, (xml) =>
    xml.replace('<EncodingType>url</EncodingType>', ''),
  ),

  'never-encodes': (inner) => (call) => inner(withoutQuery(call, 'encoding-type')),

  'pretends-to-encode-uploads': (inner) => async (call) => {
    if (!isUploadListing(call) || !call.query.has('encoding-type')) return inner(call);
    const plain = await inner(withoutQuery(call, 'encoding-type'));
    return { ...plain, body: textOf(plain).replace('<IsTruncated>', '<EncodingType>url</EncodingType>$&') };
  },

  'undated-uploads': rewriting(isUploadListing, (xml) => xml.replace(/<Initiated>.*?<\/Initiated>/g, '')),

  /** The markers are correct, but the uploads within a page are not sorted. */
  'unsorted-uploads': rewriting(isUploadListing, (xml) =>
    reordered(xml, 'Upload', (entries) => entries.reverse()),
  ),

  'refuses-upload-id-marker': (inner) => (call) =>
    call.query.has('upload-id-marker') ? error(400, 'InvalidArgument') : inner(call),

  /** Every page of a listing is the first one. */
  'ignores-markers': (inner) => (call) =>
    inner(withoutQuery(call, 'key-marker', 'upload-id-marker', 'continuation-token')),

  /** `a/x` comes before `a b/x`, within a page and for `start-after`. */
  'lists-by-directory': (inner) => {
    const compare = (a: string, b: string): number =>
      compareUtf8(a.replaceAll('/', '\0'), b.replaceAll('/', '\0'));
    return rewriting(isObjectListing, (xml, { query }) =>
      reordered(xml, 'Contents', (entries) =>
        entries
          .filter((entry) => compare(keyIn(entry), query.get('start-after') ?? '') > 0)
          .sort((a, b) => compare(keyIn(a), keyIn(b))),
      ),
    )((call) => inner(withoutQuery(call, 'start-after')));
  },

  /** Each directory below the prefix is an entry without an ETag. */
  'lists-directories': rewriting(isObjectListing, (xml, { query }) => {
    const listed = new Set<string>();
    return xml.replace(/<Contents>.*?<\/Contents>/g, (entry) => {
      const directory = keyIn(entry).replace(/[^/]*$/, '');
      if (listed.has(directory) || !directory.startsWith(query.get('prefix') ?? '') || query.has('delimiter'))
        return entry;
      listed.add(directory);
      const asDirectory = entry.replace(/<Key>.*<\/Key>/, `<Key>${encodeURIComponent(directory)}</Key>`);
      return asDirectory.replace(/<ETag>.*<\/ETag>/, '') + entry;
    });
  }),

  /** A flat listing of the prefix `a` omits `ab`, if `a` is a directory. */
  'takes-prefix-for-directory': (inner) => async (call) => {
    if (!isObjectListing(call) || call.query.has('delimiter')) return inner(call);
    const query = new URLSearchParams(call.query);
    query.set('prefix', `${query.get('prefix') ?? ''}/`);
    const below = await inner(withoutQuery({ ...call, query }, 'start-after', 'continuation-token'));
    return inner(textOf(below).includes('<Contents>') ? { ...call, query } : call);
  },

  /** versitygw lists such entries after two simultaneous requests for one key. */
  'queue-entries-without-etag': rewriting(isObjectListing, (xml) =>
    xml.replace(/<Contents>.*?<\/Contents>/g, (entry) =>
      keyIn(entry).includes('/.queue/') ? entry.replace(/<ETag>.*<\/ETag>/, '') : entry,
    ),
  ),

  'directories-without-etag': (inner) => async (call) => {
    const answer = await inner(call);
    return call.method === 'PUT' && call.key.endsWith('/') ? { ...answer, headers: {} } : answer;
  },

  /** The first listing that would show an object leaves it out. */
  'lagging-listing': (inner) => {
    const known = new Set<string>();
    const isKnown = (entry: string): boolean => known.size === known.add(keyIn(entry)).size;
    return rewriting(isObjectListing, (xml) =>
      reordered(xml, 'Contents', (entries) => entries.filter(isKnown)),
    )(inner);
  },

  'empty-404-for-lifecycle': (inner) => (call) =>
    call.query.has('lifecycle') ? Promise.resolve({ status: 404 }) : inner(call),
} as const satisfies Readonly<Record<string, (inner: Respond) => Respond>>;

export type Quirk = keyof typeof quirks;

/** The quirks that were seen on each server. The suite `servers` runs the servers themselves. */
export const servers = {
  Ceph: [
    'refuses-quoted-if-match',
    'empty-etag-of-complete',
    'internal-error-for-ended-uploads',
    'no-such-key-for-ended-uploads',
    'encodes-uploads-silently',
  ],
  SeaweedFS: ['undated-uploads', 'unsorted-uploads', 'pretends-to-encode-uploads', 'lists-by-directory'],
  Ozone: [
    'takes-prefix-for-directory',
    'lists-by-directory',
    'lists-directories',
    'directories-without-etag',
  ],
  Garage: ['no-conditions', 'unsorted-uploads', 'empty-404-for-lifecycle'],
  Swift: ['racy-conditional-put', 'refuses-if-match-of-multipart', 'no-such-key-for-ended-uploads'],
} as const satisfies Readonly<Record<string, readonly Quirk[]>>;

function rewriting(
  applies: (call: KnownCall) => boolean,
  rewrite: (xml: string, call: KnownCall) => string,
): (inner: Respond) => Respond {
  return (inner) => async (call) => {
    const answer = await inner(call);
    return applies(call) ? { ...answer, body: rewrite(textOf(answer), call) } : answer;
  };
}

function reordered(xml: string, element: string, change: (entries: string[]) => string[]): string {
  const entry = `<${element}>.*?</${element}>`;
  return xml.replace(new RegExp(`<${element}>.*</${element}>`, 's'), (all) =>
    change(all.match(new RegExp(entry, 'gs')) ?? []).join(''),
  );
}

function keyIn(entry: string): string {
  return decodeURIComponent(/<Key>(.*?)<\/Key>/.exec(entry)?.[1] ?? '');
}

function isComplete({ method, query }: KnownCall): boolean {
  return method === 'POST' && query.has('uploadId');
}

function isUploadListing({ method, query }: KnownCall): boolean {
  return method === 'GET' && query.has('uploads');
}

function isObjectListing({ query }: KnownCall): boolean {
  return query.has('list-type');
}

function textOf({ body = '' }: S3Answer): string {
  return typeof body === 'string' ? body : '';
}

function without(call: KnownCall, header: string): KnownCall {
  return {
    ...call,
    headers: Object.fromEntries(Object.entries(call.headers).filter(([name]) => name !== header)),
  };
}

function withoutQuery(call: KnownCall, ...names: string[]): KnownCall {
  return { ...call, query: new URLSearchParams([...call.query].filter(([name]) => !names.includes(name))) };
}

function error(status: number, code: string): Promise<S3Answer> {
  return Promise.resolve({ status, body: xmlDocument('Error', [['Code', code]]) });
}
