import { hash, randomUUID } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';

/** The responses of the Blob service, in the forms that were recorded from real accounts (see docs/reference/compatibility.md). */

export interface Blob {
  readonly body: Buffer;
  readonly etag: string;
  readonly lastModifiedMs: number;
  readonly metadata: Readonly<Record<string, string>>;
  /** Written through the dfs endpoint, as by ABFS. Only Put Blob can replace such a file. */
  readonly isFromDfs?: boolean;
  /** Additional response headers, such as those of a legal hold. */
  readonly properties?: Readonly<Record<string, string>>;
}

export interface Asked {
  readonly method: string;
  readonly name: string;
  readonly query: URLSearchParams;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

export interface Answer {
  readonly status: number;
  /** The service puts the message of an error into the status line. */
  readonly reason?: string;
  readonly headers?: Record<string, string | number>;
  readonly body?: string | Buffer;
}

export function isDirectory(blob: Blob | undefined): boolean {
  return blob?.metadata['hdi_isfolder'] === 'true';
}

export function commonHeaders(nowMs: number): Record<string, string> {
  return {
    Server: 'Windows-Azure-Blob/1.0 Microsoft-HTTPAPI/2.0',
    'x-ms-request-id': randomUUID(),
    'x-ms-version': '2021-12-02',
    Date: httpDate(nowMs),
  };
}

export function refused(status: number, code: string): Answer {
  const reason = `Refused with ${code}.`;
  const message = `${reason}\nRequestId:${randomUUID()}\nTime:2026-01-01T00:00:00.0000000Z`;
  const { headers, body = '' } = xml(element('Error', element('Code', code), element('Message', message)));
  return { status, reason, headers: { ...headers, 'x-ms-error-code': code }, body };
}

export function blobAnswer(blob: Blob): Answer {
  const { body, etag, lastModifiedMs } = blob;
  const metadata = Object.entries(blob.metadata).map(
    ([name, value]) => [`x-ms-meta-${name}`, value] as const,
  );
  const headers = {
    'Content-Length': body.length,
    'Last-Modified': httpDate(lastModifiedMs),
    ETag: etag,
    ...(!isDirectory(blob) && { 'Content-MD5': hash('md5', body, 'base64') }),
    'x-ms-resource-type': isDirectory(blob) ? 'directory' : 'file',
    'x-ms-lease-status': 'unlocked',
    'x-ms-lease-state': 'available',
    'x-ms-blob-type': 'BlockBlob',
  };
  return { status: 200, body, headers: { ...headers, ...blob.properties, ...Object.fromEntries(metadata) } };
}

/** The service orders blocks by their ids, not by when they were written. */
export function blockListAnswer(blocks: ReadonlyMap<string, Buffer>): Answer {
  const listed = [...blocks]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([id, body]) => element('Block', element('Name', id), element('Size', body.length)));
  return xml(element('BlockList', element('UncommittedBlocks', ...listed)));
}

export function listingAnswer(
  query: URLSearchParams,
  entries: readonly (readonly [name: string, blob: Blob])[],
  nextMarker: string,
): Answer {
  const echoed = Object.entries({
    Prefix: 'prefix',
    Marker: 'marker',
    MaxResults: 'maxresults',
    Delimiter: 'delimiter',
  })
    .filter(([, parameter]) => query.has(parameter))
    .map(([name, parameter]) => element(name, escaped(query.get(parameter)!)));
  const listed = entries.map(([name, blob]) => {
    if (query.has('delimiter') && isDirectory(blob))
      return element('BlobPrefix', nameOf(`${name}/`), propertiesOf(blob));
    const metadata = Object.entries(blob.metadata).map(([key, value]) => element(key, escaped(value)));
    return element(
      'Blob',
      nameOf(name),
      propertiesOf(blob),
      element('Metadata', ...metadata),
      element('OrMetadata'),
    );
  });
  const content = [...echoed, element('Blobs', ...listed), element('NextMarker', nextMarker)].join('');
  const attributes = 'ServiceEndpoint="https://acme.blob.core.windows.net/" ContainerName="data"';
  return xml(`<EnumerationResults ${attributes}>${content}</EnumerationResults>`);
}

/** A name with a character that XML cannot hold is percent-encoded as a whole. */
function nameOf(name: string): string {
  return /[\ufffe\uffff]/.test(name)
    ? `<Name Encoded="true">${encodeURIComponent(name)}</Name>`
    : element('Name', escaped(name));
}

function propertiesOf(blob: Blob): string {
  return element(
    'Properties',
    element('Last-Modified', httpDate(blob.lastModifiedMs)),
    // Unlike the header, this ETag has no quotes.
    element('Etag', blob.etag.slice(1, -1)),
    element('ResourceType', isDirectory(blob) ? 'directory' : 'file'),
    element('Content-Length', blob.body.length),
    element('Content-Encoding'),
    element('Content-MD5', isDirectory(blob) ? '' : hash('md5', blob.body, 'base64')),
    element('BlobType', 'BlockBlob'),
    element('LeaseStatus', 'unlocked'),
  );
}

/** The real service starts every XML response with a UTF-8 byte order mark. The emulator does not. */
function xml(root: string): Answer {
  const body = `\ufeff<?xml version="1.0" encoding="utf-8"?>${root}`;
  return { status: 200, headers: { 'Content-Type': 'application/xml' }, body };
}

function element(name: string, ...content: (string | number)[]): string {
  const text = content.join('');
  return text === '' ? `<${name} />` : `<${name}>${text}</${name}>`;
}

function escaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
}

function httpDate(ms: number): string {
  return new Date(ms).toUTCString();
}
