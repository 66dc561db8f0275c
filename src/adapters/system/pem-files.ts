/**
 * Reads PEM files. OpenSSL's own errors name neither the file nor the cause, and it skips a CA that it cannot
 * parse.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';

/** Returns the text of a file that has at least one certificate. */
export function readCertificates(path: string): string {
  return readPem(path, 'PEM certificate', (text) => new X509Certificate(text));
}

export function readPrivateKey(path: string): string {
  return readPem(path, 'unencrypted PEM private key', createPrivateKey);
}

function readPem(path: string, wanted: string, parse: (text: string) => unknown): string {
  const text = readFileSync(path, 'utf8');
  try {
    parse(text);
  } catch (cause) {
    throw new Error(`${path} contains no ${wanted}`, { cause });
  }
  return text;
}
