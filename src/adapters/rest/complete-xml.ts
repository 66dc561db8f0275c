import type { CompletedPart } from '../../ports/object-store.js';
import { escapeXml } from '../http/xml-text.js';

/** Builds the XML body of a CompleteMultipartUpload request. */
export function completeXml(parts: readonly CompletedPart[]): string {
  const elements = parts.map(
    ({ partNumber, etag }) =>
      `<Part><PartNumber>${partNumber}</PartNumber><ETag>${escapeXml(quotedEtag(etag))}</ETag></Part>`,
  );
  return `<CompleteMultipartUpload>${elements.join('')}</CompleteMultipartUpload>`;
}

export function quotedEtag(etag: string): string {
  return etag.startsWith('"') ? etag : `"${etag}"`;
}
