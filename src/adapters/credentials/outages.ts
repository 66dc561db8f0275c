import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { ClientRequest, IncomingMessage } from 'node:http';
import { msg } from '../../core/text/message.js';
import { isStoreError, StoreError } from '../../ports/object-store.js';

/** Whether a service that issues credentials is only busy. STS reports throttling with the status 400. */
export function isBusy(status: number, code = ''): boolean {
  return status >= 500 || status === 429 || /Throttl|RequestLimitExceeded|IDPCommunicationError/.test(code);
}

export interface Source {
  /** Whether a request of this process goes to the source of credentials. */
  isAskedBy(request: ClientRequest): boolean;
  /** Whether the source must exist. A library also tries metadata services that the machine may not have. */
  isExpected(request: ClientRequest): boolean;
}

interface Event {
  readonly request: ClientRequest;
  readonly response?: IncomingMessage;
  readonly error?: NodeJS.ErrnoException;
}

const channels = ['http.client.response.finish', 'http.client.request.error'];

/**
 * Makes a library's failure to find credentials transient if their source was busy or down.
 *
 * The libraries go on to their next source after any failure, and finally report that they found nothing.
 * Their errors do not keep the status, so this class watches Node's own reports of their requests.
 */
export class OutageWatch {
  /** The hosts that have served a request, and are therefore known to exist. */
  private readonly hosts = new Set<string>();
  private outage: Error | undefined;

  constructor(private readonly source: Source) {}

  async during<T>(search: () => Promise<T>): Promise<T> {
    const listener = (message: unknown): void => this.note(message as Event);
    this.outage = undefined;
    for (const channel of channels) subscribe(channel, listener);
    try {
      return await search();
    } catch (error) {
      throw (this.outage as Error | undefined) ?? error;
    } finally {
      for (const channel of channels) unsubscribe(channel, listener);
    }
  }

  /** For a request that does not use Node's HTTP client. */
  report(outage: Error): void {
    this.outage = outage;
  }

  private note({ request, response, error }: Event): void {
    if (!this.source.isAskedBy(request)) return;
    const { host } = request;
    const status = response?.statusCode ?? 0;
    if (status === 200) this.hosts.add(host);
    else if (isBusy(status)) this.report(outageAt(host, `it responded with status ${status}`));
    else if (isStoreError(error)) this.report(error);
    else if (error !== undefined && (this.hosts.has(host) || this.source.isExpected(request)))
      this.report(outageAt(host, `the connection failed with ${error.code ?? error.name}`));
  }
}

export function outageAt(host: string, why: string): StoreError {
  return new StoreError('unavailable', msg`could not get credentials from ${host}: ${why}`, {
    isOfCredentials: true,
    hasAdvice: true,
  });
}
