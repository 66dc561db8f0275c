import { homedir } from 'node:os';
import { defaultProvider } from '@aws-sdk/credential-provider-node';
import { loadSharedConfigFiles } from '@smithy/core/config';
import { withoutLineEnd } from '../../core/text/text-file.js';
import { storeKey } from '../../core/text/advice.js';
import { msg } from '../../core/text/message.js';
import type { Clock } from '../../ports/clock.js';
import { isStoreError, StoreError } from '../../ports/object-store.js';
import { fetchInTime } from '../credentials/credentials-deadline.js';
import { CredentialsTransport } from '../credentials/credentials-transport.js';
import { OutageWatch, type Source } from '../credentials/outages.js';
import { UNUSABLE_BEFORE_MS } from '../credentials/temporary-credentials.js';
import type { TransportOptions } from '../http/lean-transport.js';
import { ChainRequests } from './chain-requests.js';
import type { AwsCredentials } from './file-credentials.js';
import { explainProfile, keysInCapitals } from './profile-faults.js';
import { containerPath, hasExportedKeys, profileName, profileVariable } from './shared-settings.js';

type Provider = (options?: { readonly forceRefresh?: boolean }) => Promise<AwsCredentials>;

const containerAndInstance: Source = {
  isAskedBy: ({ path }) => path === containerPath() || /^\/latest\/(api\/token|meta-data\/iam)/.test(path),
  isExpected: ({ path }) => path === containerPath(),
};

/**
 * Wraps the AWS SDK's default credential chain. The chain silently skips a missing profile, and then uses the
 * machine's role or reports that it found nothing. A configured profile is therefore checked before the chain
 * runs. A profile from the environment is checked only if the chain fails.
 */
export function defaultChain(profile: string | undefined, clock: Clock, store: TransportOptions): Provider {
  const transport = new CredentialsTransport({ caBundles: store.caBundles }, store, clock);
  const outages = new OutageWatch(containerAndInstance);
  const requests = new ChainRequests(transport, outages, clock);
  const newProvider = (): Provider => watched(sdkProvider(profile, requests), outages, clock);
  let provider = newProvider();
  let isFound = profile === undefined;
  return async (options) => {
    if (!isFound) await requireProfile(profile);
    isFound = true;
    const asked = provider;
    try {
      return withoutLineEnds(await fetchInTime(clock, "the AWS SDK's default chain", () => asked(options)));
    } catch (error) {
      // The provider would make every later caller wait for the same request, and that request cannot be
      // cancelled.
      if (isStoreError(error, 'timeout') && provider === asked) provider = newProvider();
      await requireProfile(profile);
      throw (await explainProfile(profile, error)) ?? error;
    }
  };
}

function withoutLineEnds(credentials: AwsCredentials): AwsCredentials {
  const { accessKeyId, secretAccessKey, sessionToken } = credentials;
  return {
    ...credentials,
    accessKeyId: withoutLineEnd(accessKeyId),
    secretAccessKey: withoutLineEnd(secretAccessKey),
    ...(sessionToken !== undefined && { sessionToken: withoutLineEnd(sessionToken) }),
  };
}

/** Returns a provider whose errors are transient if the source of its credentials was busy or down. */
function watched(provider: Provider, outages: OutageWatch, clock: Clock): Provider {
  let usableUntilMs: number | undefined;
  let pending: Promise<AwsCredentials> | undefined;
  const keep = (credentials: AwsCredentials): AwsCredentials => {
    usableUntilMs = (credentials.expiration?.getTime() ?? Infinity) - UNUSABLE_BEFORE_MS;
    return credentials;
  };
  const search: Provider = async (options) => {
    try {
      // Without `forceRefresh`, the SDK would return its cached keys until their last millisecond.
      const forceRefresh = usableUntilMs !== undefined;
      return keep(await outages.during(() => provider({ ...options, forceRefresh })));
    } catch (error) {
      // The store may have rejected the cached keys. Its retry must get the outage instead of those keys.
      if (isStoreError(error) && error.isTransient && usableUntilMs !== undefined) usableUntilMs = -Infinity;
      throw error;
    } finally {
      pending = undefined;
    }
  };
  return async (options) => {
    const isUsable = clock.nowMs() < (usableUntilMs ?? -Infinity) && options?.forceRefresh !== true;
    if (isUsable) return keep(await provider(options));
    // Callers share one search, because a caller that joined it late would miss the outage that made it fail.
    return (pending ??= search(options));
  };
}

function sdkProvider(profile: string | undefined, requestHandler: ChainRequests): Provider {
  const usesExportedKeys = profile === undefined && hasExportedKeys();
  const chain = defaultProvider({
    // Otherwise the SDK caches the shared files until the process exits, and misses rotated keys.
    ignoreCache: true,
    clientConfig: { requestHandler },
    // In the AWS CLI, exported keys take precedence over AWS_PROFILE. The SDK reads them only if its profile
    // is empty.
    profile: usesExportedKeys ? '' : profileName(profile),
  });
  if (usesExportedKeys) return chain;
  let own: Promise<AwsCredentials | undefined> | undefined;
  return async (options) => {
    if (options?.forceRefresh === true) own = undefined;
    return (await (own ??= keysInCapitals(profile))) ?? chain(options);
  };
}

async function requireProfile(configured: string | undefined): Promise<void> {
  const name = profileName(configured);
  // The default profile may be missing, because many machines have no shared files and need none.
  if (name === 'default') return;
  const { credentialsFile, configFile } = await loadSharedConfigFiles({ ignoreCache: true });
  if (Object.hasOwn(credentialsFile, name) || Object.hasOwn(configFile, name)) return;
  const source = configured === undefined ? profileVariable() : storeKey('credentials.profile');
  const folder = `${homedir()}/.aws`;
  throw new StoreError(
    'no-credentials',
    msg`the AWS profile ${name} that ${source} names does not exist: found neither [${name}] in AWS_SHARED_CREDENTIALS_FILE (default: ${folder}/credentials) nor [profile ${name}] in AWS_CONFIG_FILE (default: ${folder}/config)`,
  );
}
