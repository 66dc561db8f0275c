import type { S3Client } from '@aws-sdk/client-s3';
import { storeKey } from '../../core/text/advice.js';
import { msg, type Text } from '../../core/text/message.js';
import type { Clock } from '../../ports/clock.js';
import { StoreError, type CallOptions } from '../../ports/object-store.js';
import type { CredentialsTransport } from '../credentials/credentials-transport.js';
import { isBusy } from '../credentials/outages.js';
import { elementOf } from '../http/xml-text.js';
import type { AwsCredentials } from './file-credentials.js';
import { HeaderSigner } from '../rest/header-signer.js';

export interface S3Role {
  readonly roleArn: string;
  readonly sessionName: string;
  readonly durationSeconds: number;
  /** The external ID that some roles require from callers in other accounts. */
  readonly externalId?: string | undefined;
  /** The URL of STS. The default is the region's endpoint. */
  readonly endpoint?: string | undefined;
  /** The region of STS. The default is the store's. */
  readonly region?: string | undefined;
}

/** The codes with which STS rejects the source keys themselves, for example because they were rotated. */
const refusedKeys = new Set(['InvalidClientTokenId', 'SignatureDoesNotMatch', 'ExpiredToken']);

export function areKeysRefused(error: unknown): boolean {
  return error instanceof StoreError && refusedKeys.has(error.details.code ?? '');
}

interface Sts {
  readonly url: URL;
  /** The region that requests are signed for. */
  readonly region: string;
}

/** The SDK's rules know each partition's domain, and the settings for FIPS and dual-stack endpoints. */
export async function stsOf(role: S3Role, { config }: S3Client): Promise<Sts> {
  const region = role.region ?? (await config.region());
  if (role.endpoint !== undefined) return { url: new URL(role.endpoint), region };
  const { STSClient } = await import('@aws-sdk/nested-clients/sts');
  const { url, properties } = new STSClient({ region }).config.endpointProvider({
    Region: region,
    UseFIPS: await config.useFipsEndpoint(),
    UseDualStack: await config.useDualstackEndpoint(),
  });
  const signingRegion: unknown = properties?.authSchemes?.[0]?.signingRegion;
  return { url, region: typeof signingRegion === 'string' ? signingRegion : region };
}

/** Sends one AssumeRole request to STS. */
export async function assumeRole(
  role: S3Role,
  { url: { origin, host }, region }: Sts,
  source: AwsCredentials,
  transport: CredentialsTransport,
  clock: Clock,
  call: CallOptions,
): Promise<AwsCredentials & { readonly expiration: Date }> {
  const { roleArn, sessionName, durationSeconds, externalId } = role;
  const form = new URLSearchParams({
    Action: 'AssumeRole',
    Version: '2011-06-15',
    RoleArn: roleArn,
    RoleSessionName: sessionName,
    DurationSeconds: String(durationSeconds),
    ...(externalId !== undefined && { ExternalId: externalId }),
  });
  const body = Buffer.from(form.toString());
  const headers = { host, 'content-type': 'application/x-www-form-urlencoded' };
  const request = { method: 'POST', path: '/', query: {}, headers, body } as const;
  const signed = new HeaderSigner(region, 'sts').sign(request, source, clock.nowMs());
  const answer = await transport.send({ ...request, origin, headers: signed }, call.signal);
  return credentialsIn(answer.body.toString(), answer.status, roleArn);
}

function credentialsIn(
  xml: string,
  status: number,
  roleArn: string,
): AwsCredentials & { readonly expiration: Date } {
  const [accessKeyId, secretAccessKey, sessionToken, expiration] = [
    'AccessKeyId',
    'SecretAccessKey',
    'SessionToken',
    'Expiration',
  ].map((name) => elementOf(xml, name));
  if (status === 200 && accessKeyId && secretAccessKey && sessionToken && expiration) {
    return { accessKeyId, secretAccessKey, sessionToken, expiration: new Date(expiration) };
  }
  throw failureOfSts(xml, status, roleArn, msg`check ${storeKey('credentials.sts')}`);
}

/** Converts a response of STS that has no credentials. */
export function failureOfSts(xml: string, status: number, roleArn: string, advice: Text): StoreError {
  const code = elementOf(xml, 'Code') ?? 'unknown';
  const isRefusal = status >= 400 && !isBusy(status, code);
  const remedy = isRefusal ? msg`: ${advice}` : '';
  return new StoreError(
    isRefusal ? 'no-credentials' : 'unavailable',
    msg`STS returned no credentials for ${roleArn} (${elementOf(xml, 'Message') ?? `status ${status}`})${remedy} code=${code}`,
    { code, status, isOfCredentials: true, hasAdvice: true },
  );
}
