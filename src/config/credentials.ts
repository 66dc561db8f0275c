import { withoutLineEnd } from '../core/text/text-file.js';
import type { AccessKeyConfig, CredentialsConfig, OssCredentialsConfig, RoleConfig } from './config.js';
import { hasEcsMetadata } from './stores/ecs-instance.js';
import type { SchemaValues } from './schema.js';
import { Secret } from './secret.js';

type CredentialsValues = SchemaValues['stores'][string]['credentials'];
export type Environment = Readonly<Record<string, string | undefined>>;

/** The environment variables that Aliyun's own tools read, in order of precedence. */
const ossVariables = [
  ['OSS_ACCESS_KEY_ID', 'OSS_ACCESS_KEY_SECRET', 'OSS_SESSION_TOKEN', 'OSS_SECURITY_TOKEN'],
  ['ALIBABA_CLOUD_ACCESS_KEY_ID', 'ALIBABA_CLOUD_ACCESS_KEY_SECRET', 'ALIBABA_CLOUD_SECURITY_TOKEN'],
] as const;
const anyRole = '*';

export function credentialsOf(path: string, given: CredentialsValues, problems: string[]): CredentialsConfig {
  const { accessKeyId, secretAccessKey, sessionToken, file } = given;
  const profile = given.profile === undefined ? {} : { profile: given.profile };
  const hasStatic = accessKeyId !== undefined || secretAccessKey !== undefined || sessionToken !== undefined;
  if (file !== undefined) {
    if (hasStatic) problems.push(`${path}.file cannot be combined with the other keys of ${path}.`);
    return { kind: 'file', path: file, ...profile };
  }
  if (hasStatic && given.profile !== undefined) {
    problems.push(
      `${path}.profile cannot be combined with access keys. It selects a profile in ${path}.file or in the shared files.`,
    );
  }
  if (accessKeyId !== undefined && secretAccessKey !== undefined) {
    return { kind: 'static', accessKeyId, secretAccessKey, sessionToken };
  }
  if (accessKeyId !== undefined) {
    problems.push(
      `${path}.accessKeyId is set without ${path}.secretAccessKey or ${path}.secretAccessKeyFile.`,
    );
  } else if (hasStatic) {
    problems.push(`${path}.accessKeyId is missing, but a secret access key or session token is set.`);
  }
  return { kind: 'default-chain', ...profile };
}

export function roleOf({ sts }: CredentialsValues): RoleConfig | undefined {
  const { roleArn, sessionName, durationMs, externalId, region } = sts;
  const endpoint = sts.endpoint && withScheme(sts.endpoint);
  return roleArn === undefined
    ? undefined
    : { roleArn, sessionName, durationMs, endpoint, externalId, region };
}

/**
 * Resolves OSS credentials in the same order as Aliyun's own tools: first the configuration, then the
 * environment.
 */
export function ossCredentialsOf(
  path: string,
  given: CredentialsValues,
  env: Environment,
  problems: string[],
): OssCredentialsConfig {
  const role = roleOf(given);
  const before = problems.length;
  const own = credentialsOf(path, given, problems);
  if (own.kind === 'file') {
    if (role !== undefined) {
      problems.push(
        `${path}.sts cannot be combined with ${path}.file. Set an access key, or put the role's keys in the file.`,
      );
    }
    return own;
  }
  if (own.kind === 'default-chain' && own.profile !== undefined) {
    problems.push(`${path}.profile needs ${path}.file, which is not set.`);
  }
  if (role?.externalId !== undefined)
    problems.push(`${path}.sts.externalId applies only to stores of type s3.`);
  const found =
    own.kind === 'static' ? { key: own, tokenName: `${path}.sessionToken` } : keyInEnvironment(env);
  const key = found?.key;
  if (given.instanceRole !== undefined) {
    if (own.kind !== 'static' && role === undefined) return instanceRole(given.instanceRole);
    problems.push(`${path}.instanceRole cannot be combined with access keys or ${path}.sts.`);
  }
  const keyless = key === undefined && role === undefined ? keylessInEnvironment(given, env) : undefined;
  if (keyless !== undefined) return keyless;
  if (key === undefined && problems.length === before) {
    problems.push(
      `${path} is empty, and the environment has no access key. Set ${path}, or ` +
        `${ossVariables.map(([id, secret]) => `${id} with ${secret}`).join(', or ')}.` +
        ` On an ECS instance with a RAM role, set ${path}.instanceRole.`,
    );
  }
  const source = key ?? { accessKeyId: '', secretAccessKey: new Secret(''), sessionToken: undefined };
  if (role === undefined) return { kind: 'static', ...source };
  // The STS client in ali-oss sends no session token, so STS would reject a temporary key as unknown.
  if (source.sessionToken !== undefined) {
    problems.push(
      `${path}.sts.roleArn needs a long-term key, but ${found?.tokenName} is set, so the key is temporary: ` +
        `remove ${path}.sts.roleArn, or give the key of a RAM user without a token.`,
    );
  }
  return { kind: 'sts', ...role, endpoint: stsEndpointOf(given.sts, env), source };
}

function withScheme(endpoint: string): string {
  return endpoint.includes('://') ? endpoint : `https://${endpoint}`;
}

/** As in Aliyun's SDKs, the VPC endpoint is used only together with a region. */
function stsEndpointOf(sts: CredentialsValues['sts'], env: Environment): string | undefined {
  if (sts.endpoint !== undefined) return withScheme(sts.endpoint);
  // ACK sets this variable to a host name.
  const named = env['ALIBABA_CLOUD_STS_ENDPOINT']?.trim();
  if (!isEmpty(named)) return withScheme(named);
  const region = sts.region ?? env['ALIBABA_CLOUD_STS_REGION'];
  const isVpc = env['ALIBABA_CLOUD_VPC_ENDPOINT_ENABLED'];
  if (isEmpty(region)) return undefined;
  return `https://${isVpc?.toLowerCase() === 'true' ? 'sts-vpc' : 'sts'}.${region}.aliyuncs.com`;
}

/**
 * Finds a RAM role in the environment: the variables that Alibaba's Kubernetes service (ACK) sets in a pod,
 * or an ECS instance role.
 */
function keylessInEnvironment(
  { sts }: CredentialsValues,
  env: Environment,
): OssCredentialsConfig | undefined {
  const { ALIBABA_CLOUD_ROLE_ARN: roleArn, ALIBABA_CLOUD_OIDC_PROVIDER_ARN: providerArn } = env;
  const { ALIBABA_CLOUD_OIDC_TOKEN_FILE: tokenFile, ALIBABA_CLOUD_ECS_METADATA: name } = env;
  if (!isEmpty(roleArn) && !isEmpty(providerArn) && !isEmpty(tokenFile)) {
    const { sessionName, durationMs, region } = sts;
    const role = {
      roleArn,
      sessionName,
      durationMs,
      region,
      endpoint: stsEndpointOf(sts, env),
      externalId: undefined,
    };
    return { kind: 'oidc', ...role, providerArn, tokenFile };
  }
  if (!isEmpty(name)) return instanceRole(name);
  return hasEcsMetadata(env) ? instanceRole(anyRole) : undefined;
}

function instanceRole(name: string): OssCredentialsConfig {
  return { kind: 'instance-role', name: name === anyRole ? undefined : name };
}

function keyInEnvironment(
  env: Environment,
): { readonly key: AccessKeyConfig; readonly tokenName: string } | undefined {
  const read = (name: string): string => withoutLineEnd(env[name] ?? '');
  for (const [idName, secretName, usualName, otherName] of ossVariables) {
    const [accessKeyId, secretAccessKey] = [read(idName), read(secretName)];
    if (isEmpty(accessKeyId) || isEmpty(secretAccessKey)) continue;
    // JindoSDK's name for the token may be left over beside a long-term key, whose ID starts with LTAI.
    const takesOther = otherName !== undefined && read(usualName) === '' && !accessKeyId.startsWith('LTAI');
    const tokenName = takesOther ? otherName : usualName;
    const token = read(tokenName);
    const sessionToken = isEmpty(token) ? undefined : new Secret(token);
    return { key: { accessKeyId, secretAccessKey: new Secret(secretAccessKey), sessionToken }, tokenName };
  }
  return undefined;
}

function isEmpty(text: string | undefined): text is undefined | '' {
  return text === undefined || text === '';
}
