import { encodeTags, type KeyValue } from '../../core/records/object-attributes.js';
import {
  isStoreError,
  type ListedVersion,
  type ObjectHead,
  type ObjectRef,
  type UploadRef,
  type VersionRange,
  type VersionRef,
} from '../../ports/object-store.js';
import { headerOf, type HttpAnswer } from '../http/lean-transport.js';
import { encodeKey } from '../http/url-encoding.js';
import type { Dialect } from '../rest/dialect.js';
import { fieldsOf, hasAll, headOf, missingHeader } from '../rest/object-head.js';
import {
  children,
  dateOf,
  lacking,
  numberOf,
  optionalText,
  textOf,
  xmlOf,
  type XmlElement,
} from '../rest/rest-answers.js';
import type { Headers, RestRequest } from '../rest/rest-connection.js';
import { keyOf } from '../rest/rest-listings.js';

/** The headers of a response that a new upload can have too. */
const keptHeader =
  /^(?:content-(?:type|encoding|language|disposition)|cache-control|expires|x-amz-(?:meta-.*|server-side-encryption.*|storage-class|website-redirect-location))$/;

/** The requests that find an old version of an object, and copy it into an upload. */
export class S3Versions {
  constructor(
    private readonly dialect: Dialect,
    private readonly send: (request: RestRequest) => Promise<HttpAnswer>,
  ) {}

  async list({ bucket, key }: ObjectRef): Promise<ListedVersion[]> {
    const query = { versions: '', prefix: key, 'encoding-type': 'url' };
    const answer = xmlOf(await this.send({ method: 'GET', bucket, query }));
    return children(answer, 'Version')
      .filter((entry) => keyOf(answer, entry, 'Key') === key)
      .map((entry) => ({
        key,
        versionId: textOf(entry, 'VersionId'),
        etag: textOf(entry, 'ETag'),
        sizeBytes: numberOf(entry, 'Size'),
        lastModifiedMs: dateOf(entry, 'LastModified'),
      }));
  }

  async head(version: VersionRef): Promise<ObjectHead> {
    const answer = await this.#ask('HEAD', version);
    const fields = fieldsOf(answer, this.dialect);
    if (!hasAll(fields)) throw lacking(missingHeader(fields));
    return headOf(answer, this.dialect, fields);
  }

  async describe(version: VersionRef): Promise<Headers> {
    const head = await this.#ask('HEAD', version);
    const names = Object.keys(head.headers).filter((name) => keptHeader.test(name));
    const tagging = await this.#ask('GET', version, 'tagging').catch(ifAbsent('unsupported'));
    const tags = tagging === undefined ? [] : tagsIn(xmlOf(tagging));
    // MinIO has no ACLs, and does not find an object whose current version is a delete marker.
    const acl = await this.#ask('GET', version, 'acl').catch(ifAbsent('unsupported', 'not-found'));
    return {
      ...Object.fromEntries(names.map((name) => [name, headerOf(head, name) ?? ''])),
      ...(tags.length > 0 && { 'x-amz-tagging': encodeTags(tags) }),
      ...(acl && grantHeaders(xmlOf(acl))),
    };
  }

  async copyPart(
    { bucket, key, uploadId }: UploadRef,
    partNumber: number,
    from: VersionRange,
  ): Promise<string> {
    const headers = {
      'x-amz-copy-source': `/${from.bucket}/${encodeKey(from.key)}?versionId=${encodeURIComponent(from.versionId)}`,
      // S3 allows a range only in a source above 5 MiB. An end of Infinity stands for the whole source.
      ...(from.end !== Infinity && { 'x-amz-copy-source-range': `bytes=${from.start}-${from.end - 1}` }),
    };
    const query = { partNumber: String(partNumber), uploadId };
    // A copy can fail after the status 200. Its body then has no ETag, and neither has that of a plain part.
    return textOf(xmlOf(await this.send({ method: 'PUT', bucket, key, query, headers })), 'ETag');
  }

  #ask(method: 'GET' | 'HEAD', { bucket, key, versionId }: VersionRef, part?: string): Promise<HttpAnswer> {
    return this.send({
      method,
      bucket,
      key,
      query: { versionId, ...(part !== undefined && { [part]: '' }) },
    });
  }
}

function ifAbsent(...kinds: readonly ('unsupported' | 'not-found')[]): (error: unknown) => undefined {
  return (error) => {
    if (!isStoreError(error, ...kinds)) throw error;
  };
}

export function tagsIn(answer: XmlElement): KeyValue[] {
  return children(answer, 'TagSet')
    .flatMap((set) => children(set, 'Tag'))
    .map((tag) => ({ key: optionalText(tag, 'Key') ?? '', value: optionalText(tag, 'Value') ?? '' }));
}

/** An ACL that names only the owner needs no header, and a bucket without ACLs would refuse one. */
function grantHeaders(acl: XmlElement): Headers {
  const [owner = {}] = children(acl, 'Owner');
  const headers: Record<string, string> = {};
  let namesOthers = false;
  for (const grant of children(acl, 'AccessControlList').flatMap((list) => children(list, 'Grant'))) {
    const [grantee = {}] = children(grant, 'Grantee');
    const [id, uri] = [optionalText(grantee, 'ID'), optionalText(grantee, 'URI')];
    if (id === undefined && uri === undefined) continue;
    namesOthers ||= uri !== undefined || id !== optionalText(owner, 'ID');
    const name = `x-amz-grant-${textOf(grant, 'Permission').toLowerCase().replace('_', '-')}`;
    const who = uri === undefined ? `id="${id}"` : `uri="${uri}"`;
    headers[name] = name in headers ? `${headers[name]}, ${who}` : who;
  }
  return namesOthers ? headers : {};
}
