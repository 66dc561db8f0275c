import { batchOf, Refusal, type KnownCall } from './s3-call.js';

function deny(): never {
  throw new Refusal(403, 'AccessDenied', 'Access Denied');
}

/** A bucket policy that requires `If-None-Match` below a prefix: Guide conditional-writes-enforce. */
export function requireIfNoneMatch(prefix: string): (call: KnownCall) => void {
  return ({ kind, key, headers }) => {
    const creates = kind === 'put' || kind === 'complete';
    if (creates && key.startsWith(prefix) && !('if-none-match' in headers)) deny();
  };
}

/** A bucket policy that requires `If-Match` on all deletes: Guide conditional-delete-enforce. */
export function requireIfMatchOnDeletes(call: KnownCall): void {
  if (call.kind === 'delete' && !('if-match' in call.headers)) deny();
  if (call.kind === 'delete_many' && batchOf(call).some(({ etag }) => etag === undefined)) deny();
}
