import { isDeepStrictEqual } from 'node:util';
import { storeKey } from '../../core/text/advice.js';
import { joined, msg, type Text } from '../../core/text/message.js';
import type { CallSignal } from '../../ports/call-signal.js';
import { isStoreError, StoreError } from '../../ports/object-store.js';
import type { SocketOptions } from '../http/http1/sockets.js';
import { CREDENTIALS_DEADLINE_MS } from './credentials-deadline.js';
import { isLocal, proxyOfEnvironment } from './proxy-choice.js';

/** A way to reach a service: directly or through a proxy, and with certain certificate authorities. */
export type Route = Pick<SocketOptions, 'proxy' | 'caFile' | 'caBundles'>;

/**
 * Returns the routes to a service that issues credentials, in the order in which they are tried: the usual
 * route of that source, the store's, and the proxy of the environment.
 */
export function routesTo(
  url: URL,
  usual: Route,
  store: Route,
  // eslint-disable-next-line no-restricted-properties -- the clouds' own libraries read the same variables
  variables = process.env,
): Route[] {
  const ofEnvironment = proxyOfEnvironment(url, variables);
  const routes = [usual, store, ...(ofEnvironment === undefined ? [] : [{ ...store, proxy: ofEnvironment }])];
  return routes
    .map(({ proxy, caFile, caBundles = [] }) => ({
      proxy: isLocal(url) ? undefined : proxy,
      caFile,
      caBundles,
    }))
    .filter((route, index, all) => all.findIndex((other) => isDeepStrictEqual(other, route)) === index);
}

function nameOf({ proxy, caFile }: Route): string {
  if (proxy !== undefined) return `through ${proxy.origin}`;
  return caFile === undefined ? 'directly' : `directly with the authorities in ${caFile}`;
}

interface NamedClient<Client> {
  readonly name: string;
  readonly client: Client;
}

/** The routes to one service, each with its own client. The route that worked last is tried first. */
export class CredentialRoutes<Client> {
  private readonly usualOrder: readonly NamedClient<Client>[];
  private routes: readonly NamedClient<Client>[];
  private lastWorking: NamedClient<Client> | undefined;

  constructor(
    private readonly url: URL,
    usual: Route,
    store: SocketOptions,
    newClient: (options: SocketOptions) => Client,
  ) {
    const routes = routesTo(url, usual, store);
    // A firewall may drop the packets of one route, so each must leave time for the others.
    const shareMs = CREDENTIALS_DEADLINE_MS / (routes.length + 1);
    const connectTimeoutMs = Math.min(shareMs, store.connectTimeoutMs ?? shareMs);
    this.routes = this.usualOrder = routes.map((route) => ({
      name: nameOf(route),
      client: newClient({ ...route, lookup: store.lookup, connectTimeoutMs }),
    }));
  }

  /**
   * @param attempt throws a transient StoreError if it cannot reach the service.
   * @param isRefusal whether a response is an error. That may be due to the route, because a proxy has its
   * own error pages, and a role may accept only one network.
   */
  async first<T>(
    attempt: (client: Client) => Promise<T>,
    signal?: CallSignal,
    isRefusal?: (result: T) => boolean,
  ): Promise<T> {
    const failures: Text[] = [];
    let kind: 'timeout' | 'unavailable' = 'timeout';
    for (const route of this.routes) {
      try {
        const result = await attempt(route.client);
        if (isRefusal?.(result) !== true) this.lastWorking = route;
        const { lastWorking } = this;
        // A short outage of the route that works must not become a denial, which nobody would retry.
        if (lastWorking !== undefined && lastWorking !== route)
          throw new StoreError('unavailable', 'the response was an error');
        this.routes = [...new Set([...(lastWorking === undefined ? [] : [route]), ...this.usualOrder])];
        return result;
      } catch (error) {
        // If this route has used up the deadline, the next call must get to the others.
        this.routes = [...this.routes.filter((other) => other !== route), route];
        if (!isStoreError(error) || !error.isTransient || signal?.aborted === true) throw error;
        if (error.kind !== 'timeout') kind = 'unavailable';
        failures.push(msg`${route.name} (${error})`);
      }
    }
    const advice = isLocal(this.url) ? '' : msg`: allow that connection, or check ${storeKey('proxy')}`;
    throw new StoreError(
      kind,
      msg`could not get credentials from ${this.url.origin} ${joined(failures, ' or ')}${advice}`,
      { isOfCredentials: true, hasAdvice: true },
    );
  }
}
