import { storeKey } from '../../core/text/advice.js';
import { msg, joined } from '../../core/text/message.js';
import { StoreError, type StoreErrorKind } from '../../ports/object-store.js';
import { kindOfCode, kindOfStatus } from '../rest/rest-errors.js';

/** Error names that come from the SDK itself or from STS, and not from S3. */
const KIND_OF_NAME: ReadonlyMap<string, StoreErrorKind> = new Map([
  ['IDPCommunicationErrorException', 'unavailable'], // STS could not reach the issuer of the token
  ['TimeoutError', 'timeout'],
]);

/** Error codes for a connection that broke or could not be opened. */
const NETWORK_CODES: ReadonlySet<string> = new Set([
  'ECONNREFUSED',
  'ECONNRESET',
  'ECONNABORTED',
  'EPIPE',
  'EHOSTUNREACH',
  'EHOSTDOWN',
  'ENETUNREACH',
  'ENETDOWN',
  'ENETRESET',
  'EADDRNOTAVAIL',
  'ENOTFOUND',
  'EAI_AGAIN',
  'EPROTO',
  'ERR_STREAM_PREMATURE_CLOSE',
]);

/**
 * Converts an error that the SDK threw while resolving credentials or an endpoint to a StoreError.
 *
 * @param otherwise the kind of an error that is not transient.
 */
export function toStoreError(
  error: unknown,
  otherwise: 'no-credentials' | 'invalid' = 'no-credentials',
): StoreError {
  if (error instanceof StoreError) return error;
  const { name, code, message = '', $metadata } = (error ?? {}) as SdkError;
  const status = $metadata?.httpStatusCode;
  const said = code ?? (name === 'Error' ? undefined : name);
  // Keep only the first line, because the SDK appends hints for developers.
  const [text = ''] = message.split('\n', 1);
  const facts = [
    joined([
      text === '' ? 'the AWS SDK failed' : text,
      name === 'EndpointError' ? aboutEndpoints : '',
      name === 'CredentialsProviderError' ? aboutCredentials : '',
    ]),
    ...(said === undefined ? [] : [`code=${said}`]),
    ...(status === undefined ? [] : [`status=${status}`]),
  ];
  return new StoreError(kindOf(name, code, status, otherwise), joined(facts, ' '), {
    cause: error,
    ...(status !== undefined && { status }),
    ...(said !== undefined && { code: said }),
  });
}

const aboutCredentials = msg` (set ${storeKey('credentials')}, or check AWS_ACCESS_KEY_ID, AWS_SHARED_CREDENTIALS_FILE or ~/.aws/credentials, and the machine’s role)`;

const aboutEndpoints = msg` (change ${storeKey('endpoint')}, or unset AWS_USE_FIPS_ENDPOINT and AWS_USE_DUALSTACK_ENDPOINT)`;

interface SdkError {
  readonly name?: string;
  readonly code?: string;
  readonly message?: string;
  readonly $metadata?: { readonly httpStatusCode?: number };
}

function kindOf(name = '', code = '', status: number | undefined, otherwise: StoreErrorKind): StoreErrorKind {
  // Check the code before the name, because the SDK reports a connection reset as a TimeoutError.
  if (NETWORK_CODES.has(code) || code.startsWith('HPE_')) return 'unavailable';
  if (code === 'ETIMEDOUT' || code === 'ESOCKETTIMEDOUT') return 'timeout';
  const kind = KIND_OF_NAME.get(name) ?? kindOfCode(name) ?? kindOfCode(code) ?? kindOfStatus(status ?? 400);
  // These errors never come from the store, so none of them may pass for its answer.
  return kind === 'throttled' || kind === 'unavailable' || kind === 'timeout' ? kind : otherwise;
}
