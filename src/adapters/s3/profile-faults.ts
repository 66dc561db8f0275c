/** What the SDK's default chain passes over in an AWS profile without saying why. */
import { loadSharedConfigFiles } from '@smithy/core/config';
import { StoreError } from '../../ports/object-store.js';
import type { AwsCredentials } from './file-credentials.js';
import { hasWebIdentity, profileName } from './shared-settings.js';

type Section = Record<string, string | undefined>;

async function settingsOf(name: string): Promise<Section> {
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
 * on to the machine's role, which is another identity. A source that the SDK finds before that role wins,
 * because such keys may be old ones that have never been used.
 */
export async function keysInCapitals(profile: string | undefined): Promise<AwsCredentials | undefined> {
  const name = profileName(profile);
  const { configFile, credentialsFile } = await loadSharedConfigFiles({ ignoreCache: true });
  const sections = [credentialsFile[name] ?? {}, configFile[name] ?? {}];
  const hasOtherSource = (section: Section): boolean =>
    keysIn(section) !== undefined || Object.keys(section).some((key) => ofOtherSources.test(key));
  if (sections.some(hasOtherSource) || hasWebIdentity()) return undefined;
  return sections.map((section) => keysIn(inLowerCase(section))).find((keys) => keys !== undefined);
}

function inLowerCase(section: Section): Section {
  return Object.fromEntries(Object.entries(section).map(([name, value]) => [name.toLowerCase(), value]));
}

function keysIn(section: Section): AwsCredentials | undefined {
  const { aws_access_key_id: accessKeyId, aws_secret_access_key: secretAccessKey } = section;
  const { aws_session_token: sessionToken } = section;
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
