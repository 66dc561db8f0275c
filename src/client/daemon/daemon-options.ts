import type { Environment } from '../../config/credentials.js';
import { isPlainPath } from '../../config/destination/destination.js';
import { withoutCredentials } from '../../config/secret-in-address.js';
import { quote } from '../../core/uri.js';
import type { Daemon } from '../api.js';
import { failure } from '../errors.js';

/**
 * Returns the daemon for a destination, or `undefined` if the job runs in this process. A plain path ignores
 * COMMITBRIDGE_ENDPOINTS, because that daemon may run on another machine.
 */
export function chooseDaemon(
  given: string | Daemon | undefined,
  destination: string,
  env: Environment,
): Daemon | undefined {
  if (given !== undefined && typeof given !== 'string') {
    if (typeof (given as Partial<Daemon> | null)?.endpoints === 'string') return given;
    throw failure(
      'INVALID_FIELD',
      'the option daemon must be a string of addresses that are separated by commas, or an object with such a string as its endpoints',
    );
  }
  const endpoints = given ?? (isPlainPath(destination) ? '' : (env['COMMITBRIDGE_ENDPOINTS']?.trim() ?? ''));
  if (given === undefined && endpoints === '') return undefined;
  return {
    endpoints,
    tokenFile: env['COMMITBRIDGE_AUTH_TOKEN_FILE'],
    tls: env['COMMITBRIDGE_TLS_ENABLED']?.toLowerCase() === 'true',
    caFile: env['COMMITBRIDGE_TLS_CA_FILE'],
    certFile: env['COMMITBRIDGE_TLS_CERT_FILE'],
    keyFile: env['COMMITBRIDGE_TLS_KEY_FILE'],
  };
}

export function addressesOf({ endpoints }: Daemon): string[] {
  const addresses = endpoints.split(',').map((address) => address.trim());
  const wrong = addresses.find((address) => !/^(?:unix:\/\/\/\S+|[^/\s]+:\d{1,5})$/.test(address));
  if (wrong === undefined) return addresses;
  throw failure(
    'INVALID_FIELD',
    `${quote(withoutCredentials(wrong))} is not a daemon's address: write host:port or unix:///path`,
  );
}
