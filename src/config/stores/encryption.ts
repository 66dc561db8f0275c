import { isKmsContext } from '../../core/job/protection.js';
import type { SchemaValues } from '../schema.js';

type EncryptionValues = SchemaValues['stores'][string]['encryption'];

export type S3EncryptionConfig =
  | { readonly mode: 'AES256' }
  | {
      readonly mode: 'aws:kms' | 'aws:kms:dsse';
      readonly kmsKeyId: string | undefined;
      /** The KMS encryption context, as JSON. */
      readonly context: string | undefined;
    };

export type OssEncryptionConfig =
  | { readonly mode: 'AES256' | 'SM4' }
  | { readonly mode: 'KMS' | 'KMS:SM4'; readonly kmsKeyId: string | undefined };

export function s3EncryptionOf(
  path: string,
  { mode, kmsKeyId, context }: EncryptionValues,
  problems: string[],
): S3EncryptionConfig | undefined {
  if (mode === 'KMS' || mode === 'KMS:SM4' || mode === 'SM4')
    problems.push(wrongModeMessage(path, mode, 'aws:kms'));
  const isKms = mode === 'aws:kms' || mode === 'aws:kms:dsse';
  if (kmsKeyId !== undefined && !isKms)
    problems.push(`${path}.kmsKeyId requires ${path}.mode to be aws:kms.`);
  if (context !== undefined && !isKms) problems.push(`${path}.context requires ${path}.mode to be aws:kms.`);
  if (context !== undefined && !isKmsContext(context))
    problems.push(
      `${path}.context must be a JSON object with string values, such as {"department":"finance"}.`,
    );
  if (isKms) return { mode, kmsKeyId, context };
  return mode === undefined ? undefined : { mode: 'AES256' };
}

export function ossEncryptionOf(
  path: string,
  { mode, kmsKeyId, context }: EncryptionValues,
  problems: string[],
): OssEncryptionConfig | undefined {
  if (mode === 'aws:kms' || mode === 'aws:kms:dsse') problems.push(wrongModeMessage(path, mode, 'KMS'));
  const isKms = mode === 'KMS' || mode === 'KMS:SM4';
  if (kmsKeyId !== undefined && !isKms) problems.push(`${path}.kmsKeyId requires ${path}.mode to be KMS.`);
  if (context !== undefined) problems.push(`${path}.context applies only to stores of type s3.`);
  if (isKms) return { mode, kmsKeyId };
  return mode === 'AES256' || mode === 'SM4' ? { mode } : undefined;
}

function wrongModeMessage(path: string, mode: string, own: string): string {
  return `${path}.mode ${mode} is for a different type of store: use ${own}.`;
}
