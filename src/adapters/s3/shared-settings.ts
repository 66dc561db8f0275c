import { loadSharedConfigFiles } from '@smithy/core/config';

/** What the AWS CLI would take from its variables and its profile. The JavaScript SDK ignores most of it. */
export interface SharedSettings {
  readonly endpoint: string | undefined;
  readonly stsEndpoint: string | undefined;
  /** Undefined for the addressing style `auto`. */
  readonly pathStyle: boolean | undefined;
  readonly caBundle: string | undefined;
  /** The `services` section that the profile names, if it does not exist. */
  readonly missingSection: string | undefined;
}

/** The variable that selects the profile if the configuration names none. */
export function profileVariable(): string {
  return variable('AWS_PROFILE') === undefined ? 'AWS_DEFAULT_PROFILE' : 'AWS_PROFILE';
}

export function profileName(configured: string | undefined): string {
  return configured ?? variable(profileVariable()) ?? 'default';
}

export function hasExportedKeys(): boolean {
  return variable('AWS_ACCESS_KEY_ID') !== undefined && variable('AWS_SECRET_ACCESS_KEY') !== undefined;
}

export function hasWebIdentity(): boolean {
  return variable('AWS_WEB_IDENTITY_TOKEN_FILE') !== undefined;
}

/** The path and query at which the agent of a container serves its credentials. */
export function containerPath(): string | undefined {
  const full = URL.parse(variable('AWS_CONTAINER_CREDENTIALS_FULL_URI') ?? '');
  return (
    variable('AWS_CONTAINER_CREDENTIALS_RELATIVE_URI') ??
    (full === null ? undefined : full.pathname + full.search)
  );
}

export async function sharedSettings(configuredProfile: string | undefined): Promise<SharedSettings> {
  const { configFile, credentialsFile } = await loadSharedConfigFiles({ ignoreCache: true });
  const name = profileName(configuredProfile);
  const profile = { ...configFile[name], ...credentialsFile[name] };
  const section = profile['services'];
  const services = section === undefined ? {} : configFile[`services.${section}`];
  const ignores =
    variable('AWS_IGNORE_CONFIGURED_ENDPOINT_URLS') ?? profile['ignore_configured_endpoint_urls'];
  const usesEndpoints = ignores?.toLowerCase() !== 'true';
  const endpoint =
    variable('AWS_ENDPOINT_URL_S3') ??
    variable('AWS_ENDPOINT_URL') ??
    services?.['s3.endpoint_url'] ??
    profile['endpoint_url'];
  const style = profile['s3.addressing_style'];
  return {
    endpoint: usesEndpoints ? endpoint : undefined,
    stsEndpoint: usesEndpoints
      ? (variable('AWS_ENDPOINT_URL_STS') ?? services?.['sts.endpoint_url'])
      : undefined,
    pathStyle: style === 'path' || style === 'virtual' ? style === 'path' : undefined,
    caBundle: variable('AWS_CA_BUNDLE') === undefined ? profile['ca_bundle'] : undefined,
    missingSection: usesEndpoints && services === undefined ? section : undefined,
  };
}

function variable(name: string): string | undefined {
  // The SDK also reads its keys and the paths of its files from `process.env`.
  // eslint-disable-next-line no-restricted-properties
  const value = process.env[name]?.trim();
  return value === '' ? undefined : value;
}
