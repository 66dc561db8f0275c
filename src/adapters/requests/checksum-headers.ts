import type { PartChecksum } from '../../core/uploads/part-checksum.js';

const names = { crc32: 'x-amz-checksum-crc32', md5: 'content-md5' } as const;

export function checksumHeaders(checksum: PartChecksum | undefined): Readonly<Record<string, string>> {
  if (checksum === undefined) return {};
  return { [names[checksum.algorithm]]: Buffer.from(checksum.value).toString('base64') };
}
