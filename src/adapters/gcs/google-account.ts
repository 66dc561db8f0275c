import { Compute, gcpMetadata, GoogleAuth, Impersonated } from 'google-auth-library';
import { presignPrice, storeKey } from '../../core/text/advice.js';
import { msg, type Text } from '../../core/text/message.js';
import type { Clock } from '../../ports/clock.js';
import { isStoreError, StoreError } from '../../ports/object-store.js';
import { CredentialsAgents } from '../credentials/credentials-agents.js';
import { CREDENTIALS_DEADLINE_MS, fetchInTime } from '../credentials/credentials-deadline.js';
import { CREDENTIALS_FILE_SETTING, readCredentialsFile } from '../credentials/credentials-file.js';
import type { TransportOptions } from '../http/lean-transport.js';
import { parseGoogleKeyFile } from './google-key-file.js';
import { routeRequests } from './google-routes.js';
import { isTransient, SignatureQueue } from './signature-queue.js';

/** Signs URLs in the name of a service account. */
export interface AccountSigner {
  readonly email: string;
  /** @returns the signature in base64. */
  sign(text: string): Promise<string>;
}

const source = "Google's token service, IAM or the metadata server";
const scopes = ['https://www.googleapis.com/auth/cloud-platform'];

/**
 * The identity that Google's auth library finds for the daemon. The library caches tokens and renews them
 * before they expire.
 */
export class GoogleAccount {
  readonly #signatures: SignatureQueue;
  readonly #agents: CredentialsAgents;
  #auth: Promise<GoogleAuth> | undefined;
  #signer: Promise<AccountSigner> | undefined;

  /**
   * @param fetchImplementation replaces the HTTP client that the library uses to request tokens and
   * signatures.
   */
  constructor(
    private readonly file: string | undefined,
    transport: TransportOptions,
    private readonly clock: Pick<Clock, 'after' | 'monotonicMs' | 'sleep'>,
    private readonly fetchImplementation?: typeof fetch,
  ) {
    this.#signatures = new SignatureQueue(clock);
    this.#agents = new CredentialsAgents(transport, clock);
  }

  token(): Promise<string> {
    return this.#ask(
      'could not get an access token from Google',
      async (auth) => (await auth.getAccessToken()) ?? '',
    );
  }

  /**
   * Calls `use` with a signer for URLs. If the credentials have no private key, each signature costs a
   * request to IAM.
   */
  withSigner<T>(use: (signer: AccountSigner) => Promise<T>): Promise<T> {
    const what = msg`could not sign a URL (use a service account key, grant the account iam.serviceAccounts.signBlob on itself, or set ${storeKey('capabilities.presign')} to false to send parts through the daemon. ${presignPrice})`;
    return this.#ask(what, async (auth) => {
      const signer = await (this.#signer ??= signerOf(auth));
      return use({ email: signer.email, sign: (text) => this.#signatures.run(() => signer.sign(text)) });
    });
  }

  /** Makes the next call load the credentials again, because the key file may have been rotated. */
  forget(): void {
    this.#auth = undefined;
    this.#signer = undefined;
    // The library would otherwise remember for the whole process that the metadata server once failed.
    gcpMetadata.resetIsAvailableCache();
  }

  async #ask<T>(what: Text, use: (auth: GoogleAuth) => Promise<T>): Promise<T> {
    try {
      // On Compute Engine the library waits for the metadata server without a limit.
      return await fetchInTime(this.clock, source, async () => use(await (this.#auth ??= this.#open())));
    } catch (error) {
      if (!isStoreError(error, 'throttled')) this.forget();
      if (isStoreError(error)) throw error;
      // Do not attach the original error, because it holds the request and its secrets. Do not use the
      // message of a JSON syntax error either, because it quotes the file.
      const why =
        error instanceof SyntaxError
          ? 'the file in GOOGLE_APPLICATION_CREDENTIALS, or gcloud’s default credentials file, is not JSON in UTF-8'
          : (error as Error).message;
      throw new StoreError(isTransient(error) ? 'unavailable' : 'no-credentials', msg`${what}: ${why}`, {
        isOfCredentials: true,
      });
    }
  }

  async #open(): Promise<GoogleAuth> {
    const { file, fetchImplementation } = this;
    const auth = new GoogleAuth({
      scopes,
      // No request needs a project ID. Without this placeholder, the library would run gcloud and query the
      // metadata server.
      projectId: 'unused',
      clientOptions: {
        transporterOptions: {
          timeout: CREDENTIALS_DEADLINE_MS,
          // By default the library also repeats each request that gets a 429, whatever the queue of
          // signatures does.
          retryConfig: {
            statusCodesToRetry: [
              [408, 408],
              [500, 599],
            ],
          },
          ...(fetchImplementation && { fetchImplementation }),
        },
      },
      ...(file !== undefined && {
        // The deprecation warns of untrusted files, but the operator chose this file.
        // eslint-disable-next-line @typescript-eslint/no-deprecated
        credentials: await readCredentialsFile(file, CREDENTIALS_FILE_SETTING, parseGoogleKeyFile),
      }),
    });
    await routeRequests(auth, this.#agents);
    return auth;
  }
}

async function signerOf(auth: GoogleAuth): Promise<AccountSigner> {
  const { client_email: email } = await auth.getCredentials();
  if (email === undefined) throw new Error('the credentials do not belong to a service account');
  const sourceClient = await auth.getClient();
  if (!(sourceClient instanceof Compute)) return { email, sign: (text) => auth.sign(text) };
  // The library would ask the metadata server for the account's name at each signature.
  const itself = new Impersonated({ sourceClient, targetPrincipal: email, targetScopes: scopes });
  return { email, sign: async (text) => (await itself.sign(text)).signedBlob };
}
