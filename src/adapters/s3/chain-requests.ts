import { Readable } from 'node:stream';
import { buildQueryString, HttpResponse, type HttpRequest as AwsRequest } from '@smithy/core/protocols';
import type { Clock } from '../../ports/clock.js';
import { fetchInTime } from '../credentials/credentials-deadline.js';
import type { CredentialsTransport } from '../credentials/credentials-transport.js';
import { isBusy, outageAt, type OutageWatch } from '../credentials/outages.js';
import { headerOf, type HttpRequest } from '../http/lean-transport.js';
import { failureOfSts } from './assume-role.js';

/**
 * The HTTP handler with which the SDK's default chain calls STS, SSO and sign-in. The chain asks the agent of
 * a container and the instance's metadata service with clients of its own, which never use a proxy.
 */
export class ChainRequests {
  constructor(
    private readonly transport: CredentialsTransport,
    /** The chain reports an outage of SSO as missing credentials. */
    private readonly outages: OutageWatch,
    private readonly clock: Pick<Clock, 'after'>,
  ) {}

  async handle(ofSdk: AwsRequest): Promise<{ response: HttpResponse }> {
    const request = requestOf(ofSdk);
    const { origin } = request;
    try {
      const answer = await fetchInTime(this.clock, origin, (call) =>
        this.transport.send(request, call.signal),
      );
      const { status, body } = answer;
      const form = new URLSearchParams(typeof ofSdk.body === 'string' ? ofSdk.body : '');
      const roleArn = form.get('RoleArn');
      // The SDK's own error names neither STS nor the role.
      if (roleArn !== null && status >= 300)
        this.outages.report(failureOfSts(body.toString(), status, roleArn, adviceOn(form)));
      else if (isBusy(status)) this.outages.report(outageAt(origin, `it responded with status ${status}`));
      const entries = Object.keys(answer.headers).map(
        (name) => [name, headerOf(answer, name) ?? ''] as const,
      );
      const headers = Object.fromEntries(entries);
      return { response: new HttpResponse({ statusCode: status, headers, body: Readable.from([body]) }) };
    } catch (error) {
      this.outages.report(error as Error);
      throw error;
    }
  }
}

function adviceOn(form: URLSearchParams): string {
  return form.has('WebIdentityToken')
    ? "check the role's trust policy, the account's OIDC provider, and the token in AWS_WEB_IDENTITY_TOKEN_FILE or the profile's web_identity_token_file"
    : "check the role's trust policy, and the source credentials of the AWS profile";
}

function requestOf({
  method,
  protocol,
  hostname,
  port,
  path,
  query,
  headers,
  body,
}: AwsRequest): HttpRequest {
  const search = buildQueryString(query);
  return {
    method: method as HttpRequest['method'],
    origin: `${protocol}//${hostname}${port === undefined ? '' : `:${port}`}`,
    path: search === '' ? path : `${path}?${search}`,
    // The transport adds the length itself.
    headers: Object.fromEntries(Object.entries(headers).filter(([name]) => !/^content-length$/i.test(name))),
    body: typeof body === 'string' ? Buffer.from(body) : (body as Uint8Array | undefined),
  };
}
