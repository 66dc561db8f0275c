import { hash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { checksumAlgorithmOf, Refusal, type S3Call } from '../aws-rules/index.js';

const castagnoli = Uint32Array.from({ length: 256 }, (_, byte) => {
  let sum = byte;
  for (let bit = 0; bit < 8; bit++) sum = (sum >>> 1) ^ (sum & 1 ? 0x82f63b78 : 0);
  return sum;
});

function crc32c(bytes: Uint8Array): number {
  return ~bytes.reduce((sum, byte) => castagnoli[(sum ^ byte) & 255]! ^ (sum >>> 8), -1) >>> 0;
}

/** The value of the header `x-amz-checksum-ALGORITHM`. */
export function checksumOf(algorithm: string, bytes: Uint8Array): string {
  if (algorithm.startsWith('sha')) return hash(algorithm, bytes, 'base64');
  if (!/^crc32c?$/.test(algorithm)) throw new Refusal(501, 'NotImplemented', `The fake lacks ${algorithm}.`);
  const word = Buffer.alloc(4);
  word.writeUInt32BE(algorithm === 'crc32' ? crc32(bytes) : crc32c(bytes));
  return word.toString('base64');
}

export function checkMd5({ headers, body }: S3Call): void {
  const said = headers['content-md5'];
  if (said === undefined || said === hash('md5', body, 'base64')) return;
  throw new Refusal(400, 'BadDigest', 'The Content-MD5 you specified did not match what we received.');
}

/** Verifies an `x-amz-checksum-` header, and returns it for the response: LocalStack test_put_object_checksum. */
export function checkChecksum(call: S3Call): Record<string, string> {
  const algorithm = checksumAlgorithmOf(call);
  if (algorithm === undefined) return {};
  const name = `x-amz-checksum-${algorithm}`;
  const value = checksumOf(algorithm, call.body);
  if (call.headers[name] === value) return { [name]: value };
  const message = `The ${algorithm.toUpperCase()} you specified did not match the calculated checksum.`;
  throw new Refusal(400, 'BadDigest', message);
}
