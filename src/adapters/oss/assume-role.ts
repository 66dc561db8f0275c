import OSS from 'ali-oss';
import { StoreError } from '../../ports/object-store.js';
import { CREDENTIALS_DEADLINE_MS } from '../credentials/credentials-deadline.js';
import type { OssCredentials, OssCredentialsOptions } from './oss-options.js';

export type AssumeRole = (
  options: OssCredentialsOptions & { readonly kind: 'sts' },
) => Promise<Required<OssCredentials>>;

/** STS reports throttling with the status 400, and with codes such as `Throttling.User`. */
export function isTransient(status: number, code: string): boolean {
  return status >= 500 || status === 429 || code.includes('Throttling');
}

/** Gets temporary credentials for a RAM role from STS, using the client in ali-oss. */
export const assumeRole: AssumeRole = async (options) => {
  const { roleArn, sessionName, durationSeconds, endpoint, source } = options;
  const { accessKeyId, accessKeySecret } = source;
  const sts = new OSS.STS({
    accessKeyId,
    accessKeySecret,
    timeout: CREDENTIALS_DEADLINE_MS,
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
    // Do not attach the ali-oss error as the cause, because it holds the whole request and its signature.
    const { status, code = 'unknown' } = (cause ?? {}) as { status?: number; code?: string };
    const isRefusal = status !== undefined && status >= 400 && !isTransient(status, code);
    throw new StoreError(
      isRefusal ? 'access-denied' : 'unavailable',
      `STS returned no credentials for ${roleArn}: check credentials.sts code=${code}`,
      { code, ...(status === undefined ? {} : { status }) },
    );
  }
};
