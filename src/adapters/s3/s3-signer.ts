import { S3Client, type S3ClientConfig } from '@aws-sdk/client-s3';
import type { Clock } from '../../ports/clock.js';
import type { CallOptions, PreparedRequest } from '../../ports/object-store.js';
import type { PartBody } from '../../ports/part-body.js';
import { CredentialsTransport } from '../credentials/credentials-transport.js';
import { TemporaryCredentials } from '../credentials/temporary-credentials.js';
import { FileCredentials } from '../credentials/watched-credentials.js';
import type { HttpAnswer, HttpRequest } from '../http/lean-transport.js';
import { encodeKey, encodeQuery } from '../http/url-encoding.js';
import { hashPart } from '../system/hash-threads.js';
import type { RestRequest, Signer } from '../rest/rest-connection.js';
import { areKeysRefused, assumeRole, stsOf, type S3Role } from './assume-role.js';
import { BucketAddresses } from './bucket-addresses.js';
import { regionSaid, sharedRegion } from './bucket-regions.js';
import { defaultChain } from './default-chain.js';
import { parseCredentials, type AwsCredentials } from './file-credentials.js';
import { HeaderSigner, UNSIGNED } from '../rest/header-signer.js';
import { toStoreError } from './s3-errors.js';
import type { S3StoreOptions } from './s3-options.js';

/** The SDK client, bucket addresses and signer for one region. */
interface Place {
  readonly config: S3ClientConfig;
  readonly client: S3Client;
  readonly addresses: BucketAddresses;
  headerSigner?: Promise<HeaderSigner>;
}

/** The search for an address signs a URL that is never sent. It must not depend on a fetch of credentials. */
const dummyKeys = { accessKeyId: 'unused', secretAccessKey: 'unused' };

/**
 * Signs S3 requests. It takes credentials, region and addresses from an SDK client, but does not send
 * requests through that client, which would take twenty times the CPU time.
 */
export class S3Signer implements Signer<AwsCredentials> {
  private readonly home: Place;
  /** The buckets that the store has reported to be in another region than the configured one. */
  private readonly elsewhere = new Map<string, { readonly region: string; readonly place: Place }>();
  private readonly file: FileCredentials<AwsCredentials> | undefined;
  private readonly toSts: CredentialsTransport;
  private readonly fixed: Promise<AwsCredentials> | undefined;
  private readonly role: TemporaryCredentials<AwsCredentials & { readonly expiration: Date }> | undefined;

  constructor(
    private readonly options: S3StoreOptions,
    protected readonly clock: Clock,
  ) {
    const { credentials, region, role } = options;
    this.toSts = new CredentialsTransport(options, options, clock);
    this.role = role && new TemporaryCredentials('STS', (call) => this.assume(role, call), clock);
    const profile = credentials.kind === 'static' ? undefined : credentials.profile;
    const parse = (text: string): AwsCredentials => parseCredentials(text, profile);
    this.file = credentials.kind === 'file' ? new FileCredentials(credentials.path, clock, parse) : undefined;
    this.fixed = credentials.kind === 'static' ? Promise.resolve(credentials) : undefined;
    this.home = this.placeIn(
      region ?? (() => sharedRegion(credentials.kind === 'default-chain' ? profile : undefined)),
    );
  }

  async credentials(): Promise<AwsCredentials> {
    try {
      return await (this.role?.get() ?? this.own());
    } catch (error) {
      throw toStoreError(error);
    }
  }

  async refused(credentials: AwsCredentials): Promise<void> {
    if (this.role === undefined) await this.refresh();
    else this.role.refused(credentials);
  }

  /** Returns the configured credentials, before any role is assumed. */
  private own(): Promise<AwsCredentials> {
    return this.fixed ?? this.home.client.config.credentials();
  }

  private async refresh(): Promise<void> {
    this.file?.refresh();
    // Without `forceRefresh`, the SDK's chain keeps its cached credentials until five minutes before they
    // expire.
    await this.home.client.config.credentials({ forceRefresh: true }).catch(() => undefined);
  }

  private async assume(
    role: S3Role,
    call: CallOptions,
  ): Promise<AwsCredentials & { readonly expiration: Date }> {
    const sts = await stsOf(role, this.home.client);
    const ask = async () => assumeRole(role, sts, await this.own(), this.toSts, this.clock, call);
    try {
      return await ask();
    } catch (error) {
      if (this.fixed !== undefined || !areKeysRefused(error)) throw error;
      await this.refresh();
      return ask();
    }
  }

  areTemporary({ sessionToken }: AwsCredentials): boolean {
    return sessionToken !== undefined;
  }

  hasMoved(bucket: string, { headers }: HttpRequest, answer: HttpAnswer): boolean {
    const region = regionSaid(answer);
    if (region === undefined || headers['authorization']?.includes(`/${region}/s3/`) === true) return false;
    // A concurrent request may already have recorded the new region.
    if (this.elsewhere.get(bucket)?.region !== region)
      this.elsewhere.set(bucket, { region, place: this.placeIn(region) });
    return true;
  }

  async sign(request: RestRequest, credentials: AwsCredentials, atMs: number): Promise<HttpRequest> {
    const { method, bucket, key = '', query = {}, headers, body, isPart } = request;
    const place = this.placeOf(bucket);
    const { origin, host, basePath } = await place.addresses.of(bucket);
    const path = `${basePath}${encodeKey(key)}`;
    const signer = await signerOf(place);
    const payload = isPart === true && body !== undefined ? await payloadOfPart(origin, body) : undefined;
    const toSign = { method, path, query, headers: Object.assign({}, headers, { host }), body };
    const signed = signer.sign(toSign, credentials, atMs, payload);
    return { origin, method, path: `${path}${encodeQuery(query)}`, headers: signed, body };
  }

  /**
   * Signs a URL. Headers stay headers and are not moved into the query, because servers read metadata and
   * conditions only there.
   */
  async presign(
    { method, bucket, key = '', query = {}, headers = {} }: RestRequest,
    credentials: AwsCredentials,
    atMs: number,
    seconds: number,
  ): Promise<PreparedRequest> {
    const place = this.placeOf(bucket);
    const { origin, host, basePath } = await place.addresses.of(bucket);
    const path = `${basePath}${encodeKey(key)}`;
    const toSign = { method, path, query, headers: Object.assign({}, headers, { host }) };
    const signed = (await signerOf(place)).presign(toSign, credentials, atMs, seconds);
    return { url: `${origin}${path}${encodeQuery(signed)}`, headers };
  }

  protected configOf(bucket: string): S3ClientConfig {
    return this.placeOf(bucket).config;
  }

  private placeOf(bucket: string): Place {
    return this.elsewhere.get(bucket)?.place ?? this.home;
  }

  private placeIn(region: string | (() => Promise<string>)): Place {
    const { endpoint, pathStyle, credentials } = this.options;
    const config: S3ClientConfig = {
      region,
      ...(endpoint !== undefined && { endpoint }),
      // `endpoint` already comes from the right profile. The SDK would read the one that the environment
      // names.
      ignoreConfiguredEndpointUrls: true,
      forcePathStyle: pathStyle ?? false,
      // A checksum of an empty body would be baked into signed URLs.
      requestChecksumCalculation: 'WHEN_REQUIRED',
      credentials:
        credentials.kind === 'static'
          ? credentials
          : providerOf(this.file, credentials.profile, this.clock, this.options),
    };
    const client = new S3Client(config);
    return {
      config,
      client,
      addresses: new BucketAddresses(new S3Client(Object.assign({}, config, { credentials: dummyKeys }))),
    };
  }
}

function signerOf(place: Place): Promise<HeaderSigner> {
  return (place.headerSigner ??= place.client.config.region().then((region) => new HeaderSigner(region)));
}

/**
 * Returns a credentials provider marked as `memoized`. Otherwise the SDK would cache credentials without an
 * expiry forever.
 */
function providerOf(
  file: FileCredentials<AwsCredentials> | undefined,
  profile: string | undefined,
  clock: Clock,
  store: S3StoreOptions,
): () => Promise<AwsCredentials> {
  const provider = file === undefined ? defaultChain(profile, clock, store) : () => file.get();
  return Object.assign(provider, { memoized: true });
}

/** TLS protects the bytes of a part already, and hashing them for the signature would double the CPU time. */
async function payloadOfPart(origin: string, body: PartBody): Promise<string> {
  return origin.startsWith('https:') ? UNSIGNED : (await hashPart('sha256', body)).toString('hex');
}
