import { uploadsDirectory } from '../../core/staging-layout.js';
import type {
  ListedUpload,
  ListPageOptions,
  ObjectRef,
  UploadPage,
  UploadPageOptions,
} from '../../ports/object-store.js';
import { decodeContinuation, encodeContinuation } from '../requests/continuation.js';
import type { RootPlaces } from './root-places.js';

/** A page of the uploads that one staging root keeps, whatever their keys. */
export interface KeptUploads {
  readonly uploads: readonly (ListedUpload & ObjectRef)[];
  readonly next: string | undefined;
}

/** Staging root by staging root, in the order of their ids. A page may be empty and not the last. */
export async function listKeptUploads(
  { stagings }: RootPlaces,
  wanted: { readonly bucket: string; readonly prefix: string },
  { maxUploads = 1_000, continuation }: UploadPageOptions,
  read: (bucket: string, prefix: string, page: ListPageOptions) => Promise<KeptUploads>,
): Promise<UploadPage> {
  const [index = '0', within] = continuation === undefined ? [] : decodeContinuation(continuation);
  const [staging, following] = stagings.slice(Number(index));
  if (staging === undefined) return { uploads: [] };
  const page = { maxKeys: maxUploads, ...(within !== undefined && { continuation: within }) };
  const kept = await read(staging.bucket, `${staging.key}/${uploadsDirectory}/`, page);
  const uploads = kept.uploads.filter(
    ({ bucket, key }) => bucket === wanted.bucket && key.startsWith(wanted.prefix),
  );
  if (kept.next !== undefined) return { uploads, next: encodeContinuation([index, kept.next]) };
  return { uploads, ...(following && { next: encodeContinuation([String(Number(index) + 1)]) }) };
}
