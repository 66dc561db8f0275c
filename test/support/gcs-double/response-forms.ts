import { hash } from 'node:crypto';
import { parseXml, type XmlNode } from '../oss-double/xml.js';
import type { S3Answer } from '../s3-double/calls.js';

/** Turns the XML of the fake S3 into the forms that were recorded from Cloud Storage (see docs/reference/compatibility.md). */

const declaration = "<?xml version='1.0' encoding='UTF-8'?>";

/** @param generationOf gives the generation of a listed object. */
export function inGoogleForm(answer: S3Answer, generationOf: (key: string) => string = () => ''): S3Answer {
  const root = parseXml(Buffer.from(answer.body ?? ''));
  const { name } = root;
  const has = (child: string): boolean => root.children.some((each) => each.name === child);
  const add = (child: string, text: string): void => {
    if (!has(child)) root.children.unshift({ name: child, text, children: [] });
  };
  if (name === 'ListMultipartUploadsResult')
    for (const marker of ['NextUploadIdMarker', 'NextKeyMarker']) add(marker, '');
  if (name === 'ListPartsResult') add('NextPartNumberMarker', '0');
  for (const entry of root.children.filter((each) => each.name === 'Contents')) {
    const text = generationOf(decodeURIComponent(entry.children[0]!.text));
    entry.children.splice(1, 0, { name: 'Generation', text, children: [] });
  }
  // In a listing of uploads, EncodingType comes after the keys that it describes.
  root.children.sort((a, b) => Number(a.name === 'EncodingType') - Number(b.name === 'EncodingType'));

  const content = root.children.map(render).join('');
  const isOfUploads = name !== 'Error' && name !== 'ListBucketResult';
  const namespace = isOfUploads
    ? 'http://s3.amazonaws.com/doc/2006-03-01/'
    : 'http://doc.s3.amazonaws.com/2006-03-01';
  const attributes = name === 'Error' ? '' : ` xmlns='${namespace}'`;
  return {
    ...answer,
    headers: {
      ...answer.headers,
      'content-type': `${isOfUploads ? 'text/html' : 'application/xml'}; charset=UTF-8`,
    },
    body: `${declaration}<${name}${attributes}>${content}</${name}>`,
  };
}

/** The headers that describe an object. */
export function objectHeaders(body: Uint8Array, generation: string): Record<string, string> {
  return {
    'x-goog-generation': generation,
    'x-goog-metageneration': '1',
    'x-goog-stored-content-encoding': 'identity',
    'x-goog-stored-content-length': String(body.length),
  };
}

/** The response to a part has the checksum of the bytes that arrived. Google's own library computes it here. */
export async function partHeaders(body: Buffer): Promise<Record<string, string>> {
  const checksum = new (await import('@google-cloud/storage')).CRC32C();
  checksum.update(body);
  return { 'x-goog-hash': `crc32c=${checksum.toString()}, md5=${hash('md5', body, 'base64')}` };
}

function render({ name, text, children }: XmlNode): string {
  return `<${name}>${children.length > 0 ? children.map(render).join('') : textOf(name, text)}</${name}>`;
}

function textOf(name: string, text: string): string {
  // Encoded keys keep their slashes, and a space becomes a plus sign.
  if (['Key', 'Prefix', 'NextKeyMarker'].includes(name))
    return text.replaceAll('%2F', '/').replaceAll('%20', '+');
  if (name === 'Initiated') return text.replace('Z', '719Z');
  // Quotes are not escaped.
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
}
