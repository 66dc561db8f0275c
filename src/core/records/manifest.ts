import * as z from 'zod';
import { textOf } from '../text/text-file.js';
import { utf8Bytes } from '../text/utf8.js';
import { decodeJson, encodeJson, unreadable } from './codec.js';

export interface ManifestEntry {
  readonly uri: string;
  readonly bytes: number;
}

/** A format for listing a directory's files, for readers that need a consistent snapshot. */
export interface ManifestFormat {
  /** The manifest's path, relative to the directory. */
  readonly name: string;
  readonly contentType: string;
  encode(files: readonly ManifestEntry[]): Uint8Array;
  uris(text: string, where: string): readonly string[];
}

const format = 'commitbridge/manifest/1';
const schema = z.object({ format: z.literal(format), files: z.array(z.object({ uri: z.string() })) });

export const jsonManifest: ManifestFormat = {
  name: '_manifest.json',
  contentType: 'application/json',
  encode: (files) => encodeJson({ files: files.map(({ bytes, uri }) => ({ bytes, uri })), format }),
  uris: (text, where) => decodeJson(schema, utf8Bytes(text), where).files.map(({ uri }) => uri),
};

/** The format that Hive's SymlinkTextInputFormat reads: one URI per line, in a separate directory. */
export const symlinkManifest: ManifestFormat = {
  name: '_symlink_format_manifest/manifest',
  contentType: 'text/plain',
  encode: (files) => utf8Bytes(files.map(({ uri }) => `${uri}\n`).join('')),
  uris: (text) => text.split('\n').filter((line) => line.trim() !== ''),
};

export const manifestFormats = [jsonManifest, symlinkManifest];

/**
 * Returns the keys that a manifest lists. A person or another tool may have written the manifest.
 *
 * @throws CommitterError RECORD_UNREADABLE
 */
export function keysIn(manifest: ManifestFormat, body: Uint8Array, where: string): Set<string> {
  try {
    return new Set(manifest.uris(textOf(body, where), where).map((uri) => keyOf(uri, where)));
  } catch (cause) {
    throw unreadable(
      where,
      'it is not a valid manifest in UTF-8; delete both manifests, and the next commit rebuilds them from the existing files',
      cause,
    );
  }
}

/**
 * Returns the keys that a manifest's entries mean. An editor may leave white space at the end of a line of
 * the symlink manifest. It is part of the key only if a file has that key, or if the JSON manifest lists it.
 */
export function keysMeantBy(
  manifest: ManifestFormat,
  found: ReadonlyMap<ManifestFormat, ReadonlySet<string> | undefined>,
  files: readonly { readonly key: string }[],
): ReadonlySet<string> | undefined {
  const keys = found.get(manifest);
  if (manifest === jsonManifest || keys === undefined) return keys;
  const exact = new Set([...files.map(({ key }) => key), ...(found.get(jsonManifest) ?? [])]);
  return new Set(Array.from(keys, (key) => (exact.has(key) ? key : key.trimEnd())));
}

/**
 * Extracts the key without validating it. Other writers may use keys that Commitbridge would reject for a
 * job.
 */
function keyOf(uri: string, where: string): string {
  const key = /^(?:[a-z][a-z0-9+.-]*:\/\/[^/]*|file:)\/(.+)$/is.exec(uri)?.[1];
  if (key === undefined) throw unreadable(where, 'an entry is not a URI');
  return key;
}
