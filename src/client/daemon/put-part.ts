import { StallWatch } from '../../adapters/decorators/stall-watch.js';
import { headerOf, type HttpAnswer, type LeanTransport } from '../../adapters/http/lean-transport.js';
import { SystemClock } from '../../adapters/system/clock.js';
import type { PartBody } from '../../ports/part-body.js';
import type { SignedPart__Output } from '../../rpc/generated/commitbridge/v1/SignedPart.js';
import { failure, messageOf } from '../errors.js';

/** Another try can succeed after these errors of S3, although their status is 400. */
const transientCodes = ['BadDigest', 'InvalidDigest', 'XAmzContentChecksumMismatch', 'RequestTimeout'];
const expiredCodes = ['ExpiredToken', 'InvalidToken', 'TokenRefreshRequired'];

/** All jobs of the process share its link. */
const stalls = new StallWatch(new SystemClock(), 120_000);

/**
 * Sends a part to its signed URL once, and returns its ETag. Errors never contain the URL, whose query grants
 * write access.
 *
 * @param maySignAgain is asked after each refused signature. If it agrees, the failure counts as transient.
 */
export async function putPart(
  http: LeanTransport,
  what: string,
  { url, headers }: SignedPart__Output,
  body: PartBody,
  { signal, maySignAgain }: { readonly signal: AbortSignal; readonly maySignAgain: () => boolean },
): Promise<string> {
  // The URL class would normalize the path, which the signature covers.
  const [, origin = '', path = ''] = /^(https?:\/\/[^/]+)(.*)$/s.exec(url) ?? [];
  const request = { origin, path, method: 'PUT', headers, body } as const;
  let answer: HttpAnswer;
  try {
    answer = await stalls.upload(body.byteLength, { signal }, (call) => http.send(request, call.signal));
  } catch (error) {
    throw failure('STORE_UNAVAILABLE', `${what} was not stored at ${origin}: ${messageOf(error)}`);
  }
  const { status } = answer;
  const etag = headerOf(answer, 'etag');
  if (status >= 200 && status < 300 && etag !== undefined) return etag;
  const code = /<Code>(\w{1,100})<\/Code>/.exec(answer.body.toString())?.[1] ?? '';
  const isTransient =
    status >= 500 ||
    status === 408 ||
    status === 429 ||
    transientCodes.includes(code) ||
    ((status === 403 || expiredCodes.includes(code)) && maySignAgain());
  throw failure(
    isTransient ? 'STORE_UNAVAILABLE' : 'UPLOAD_FAILED',
    `${what} was not stored: ${origin} responded with ${status} ${code || 'and no ETag'}`,
  );
}
