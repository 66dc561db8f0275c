/** What the SDK's default chain passes over in an AWS profile without saying why. */
import { loadSharedConfigFiles } from '@smithy/core/config';
import { StoreError } from '../../ports/object-store.js';
import type { AwsCredentials } from './file-credentials.js';
import { profileName } from './shared-settings.js';

async function settingsOf(name: string): Promise<Record<string, string | undefined>> {
  const { configFile, credentialsFile } = await loadSharedConfigFiles({ ignoreCache: true });
  return { ...configFile[name], ...credentialsFile[name] };
}

const ofKeys = /^aws_(access_key_id|secret_access_key|session_token)$/i;
const ofOtherSources =
  /^(role_arn|source_profile|credential_(source|process)|web_identity_token_file|sso_\w+)$/i;

function inCapitals(settings: object, kind: RegExp): string[] {
  return Object.keys(settings).filter((name) => kind.test(name) && name !== name.toLowerCase());
}

/**
 * Returns a profile's keys if their names are not in lower case. The AWS CLI accepts those. The SDK would go
 * on to the machine's role, which is another identity.
 */
export async function keysInCapitals(profile: string | undefined): Promise<AwsCredentials | undefined> {
  const settings = await settingsOf(profileName(profile));
  const lower = Object.fromEntries(
    Object.entries(settings).map(([name, value]) => [name.toLowerCase(), value]),
  );
  const { aws_access_key_id: accessKeyId, aws_secret_access_key: secretAccessKey } = lower;
  const { aws_session_token: sessionToken, role_arn: role } = lower;
  if (inCapitals(settings, ofKeys).length === 0 || role !== undefined) return undefined;
  if (accessKeyId === undefined || secretAccessKey === undefined) return undefined;
  return { accessKeyId, secretAccessKey, ...(sessionToken !== undefined && { sessionToken }) };
}

/** Returns a better error, if the chain has found nothing because of the profile. */
export async function explainProfile(
  profile: string | undefined,
  error: unknown,
): Promise<StoreError | undefined> {
  if ((error as Error).name !== 'CredentialsProviderError') return undefined;
  const name = profileName(profile);
  const settings = await settingsOf(name);
  const failure = (why: string): StoreError =>
    new StoreError('no-credentials', `the AWS profile ${name} gave no credentials, because ${why}`, {
      cause: error,
    });
  const source = await settingsOf(settings['source_profile'] ?? name);
  const unread = new Set([...inCapitals(settings, ofOtherSources), ...inCapitals(source, ofKeys)]);
  if (unread.size > 0)
    return failure(`the AWS SDK ignores ${[...unread].join(' and ')}: write such names in lower case`);
  // The command and its output may hold secrets, so the message quotes neither.
  if (source['credential_process'] !== undefined)
    return failure('the credential_process has failed or has printed no valid keys: run it to see why');
  return undefined;
}
