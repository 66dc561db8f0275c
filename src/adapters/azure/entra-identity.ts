import type { Agent } from 'node:http';
import type { HttpClient } from '@azure/core-rest-pipeline';
import type { TokenCredential } from '@azure/identity';
import { isStoreError, StoreError } from '../../ports/object-store.js';
import type { CredentialsAgents } from '../credentials/credentials-agents.js';
import { OutageWatch, type Source } from '../credentials/outages.js';

export interface AccessToken {
  readonly token: string;
  readonly expiration: Date;
}

const identityServices: Source = {
  // The paths of Entra ID and of the metadata service, and the parameter of other managed identities.
  isAskedBy: ({ path }) => /\/oauth2\/|\/openid-configuration|\/discovery\/instance|[?&]resource=/.test(path),
  isExpected: ({ path }) => !path.startsWith('/metadata/'),
};

/**
 * Gets tokens for the identity that DefaultAzureCredential finds. Microsoft's library is loaded on first use.
 */
export class EntraIdentity {
  #credential: TokenCredential | undefined;
  readonly #outages = new OutageWatch(identityServices);

  constructor(private readonly agents: CredentialsAgents) {}

  async token(): Promise<AccessToken> {
    try {
      const credential = (this.#credential ??= await this.#open());
      const found = await this.#outages.during(() =>
        credential.getToken('https://storage.azure.com/.default'),
      );
      if (found === null) throw new Error('no identity was found');
      return { token: found.token, expiration: new Date(found.expiresOnTimestamp) };
    } catch (error) {
      if (isStoreError(error)) throw error;
      // Do not attach the original error as the cause, because it may hold the request and its secrets.
      const why = (error as Error).message.replace(/\s+/g, ' ');
      throw new StoreError('no-credentials', `could not get a token from Microsoft Entra ID: ${why}`);
    }
  }

  async #open(): Promise<TokenCredential> {
    const { DefaultAzureCredential, ManagedIdentityCredential } = await import('@azure/identity');
    const client = (await import('@azure/core-rest-pipeline')).createDefaultHttpClient();
    const httpClient: HttpClient = {
      sendRequest: (request) => {
        const agent = this.agents.agentFor(new URL(request.url), request.agent as Agent | undefined);
        return client.sendRequest(Object.assign(request, { agent }));
      },
    };
    // eslint-disable-next-line no-restricted-properties -- these must be the values that the library reads
    const { AZURE_TOKEN_CREDENTIALS: selected, AZURE_CLIENT_ID: clientId } = process.env;
    if (selected?.trim().toLowerCase() !== 'managedidentitycredential')
      return new DefaultAzureCredential({ httpClient });
    // For this one selection, DefaultAzureCredential drops its options. These are its other settings.
    const retryOptions = { maxRetries: 5, retryDelayInMs: 800 };
    return new ManagedIdentityCredential({ httpClient, retryOptions, ...(clientId && { clientId }) });
  }
}
