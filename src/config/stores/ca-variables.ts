import type { Environment } from '../credentials.js';

const ofOneCloud: Readonly<Record<string, string>> = {
  s3: 'AWS_CA_BUNDLE',
  gcs: 'CLOUDSDK_CORE_CUSTOM_CA_CERTS_FILE',
};
/** The clouds' tools inherit these from Python's requests, curl and OpenSSL. Node reads none of them. */
const ofEveryCloud = ['REQUESTS_CA_BUNDLE', 'CURL_CA_BUNDLE', 'SSL_CERT_FILE'];

/** The files of CA certificates that the environment names for a type of store. */
export function caBundlesOf(type: string, env: Environment): string[] {
  const names = [ofOneCloud[type] ?? [], ofEveryCloud].flat();
  return [...new Set(names.map((name) => env[name] ?? ''))].filter((path) => path !== '');
}
