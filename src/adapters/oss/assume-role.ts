import OSS, { type Sender } from 'ali-oss';
import { isStoreError, StoreError, type CallOptions } from '../../ports/object-store.js';
import type { CredentialsTransport } from '../credentials/credentials-transport.js';
import { isBusy } from '../credentials/outages.js';
import type { OssCredentials, OssCredentialsOptions } from './oss-options.js';

export type AssumeRole = (
  options: OssCredentialsOptions & { readonly kind: 'sts' },
  transport: CredentialsTransport,
  call: CallOptions,
) => Promise<Required<OssCredentials>>;

interface StsFailure {
  readonly status: number;
  readonly code: string;
  readonly message: string;
}

/** Gets temporary credentials for a RAM role from STS, using the client in ali-oss. */
export const assumeRole: AssumeRole = async (options, transport, { signal }) => {
  const { roleArn, sessionName, durationSeconds, endpoint, source } = options;
  const { accessKeyId, accessKeySecret } = source;
  const request: Sender['request'] = async (url, { headers: given, content = '' }) => {
    const { origin, pathname: path } = new URL(url);
    const headers = given as Record<string, string>;
    const sent = { method: 'POST', origin, path, headers, body: Buffer.from(content) } as const;
    const { status, body } = await transport.send(sent, signal);
    return { status, data: body };
  };
  const sts = new OSS.STS({
    accessKeyId,
    accessKeySecret,
    urllib: { request },
    ...(endpoint === undefined ? {} : { endpoint }),
  });
  try {
    const { credentials } = await sts.assumeRole(roleArn, undefined, durationSeconds, sessionName);
    return {
      accessKeyId: credentials.AccessKeyId,
      accessKeySecret: credentials.AccessKeySecret,
      securityToken: credentials.SecurityToken,
      expiration: new Date(credentials.Expiration),
    };
  } catch (cause) {
    if (isStoreError(cause)) throw cause;
    // Do not attach the ali-oss error as the cause, because it holds the whole request and its signature.
    const { status, code = 'unknown', message = '' } = (cause ?? {}) as Partial<StsFailure>;
    const isRefusal = status !== undefined && status >= 400 && !isBusy(status, code);
    // The message of a wrong signature quotes the request, and one without a code quotes the response.
    const isSafe = !['unknown', 'SignatureDoesNotMatch'].includes(code);
    const why = isSafe ? ` (${message.replace(`${code}: `, '')})` : '';
    throw new StoreError(
      isRefusal ? 'no-credentials' : 'unavailable',
      `STS returned no credentials for ${roleArn}${why}${isRefusal ? ': check credentials.sts' : ''} code=${code}`,
      { code, isOfCredentials: true, hasAdvice: true, ...(status === undefined ? {} : { status }) },
    );
  }
};
