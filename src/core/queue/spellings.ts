import type { StoreUri } from '../uri.js';
import { intentFor, type Intent } from './layout.js';
import { Scope } from './scope.js';

/**
 * Cloud Storage and OSS also speak S3, so one bucket can be `gs://lake` to one writer and `s3a://lake` to another. Both
 * then share a queue. These functions translate the other writer's entries into the scheme of the reader's root.
 */
const otherSchemes: Readonly<Record<string, readonly string[]>> = {
  s3: ['gs', 'oss'],
  gs: ['s3'],
  oss: ['s3'],
};

/** The result keeps the original intent, because its short hash may also be that of another bucket. */
export function intentSpeller(root: StoreUri): (intent: Intent) => Intent[] {
  const areaOf = (scheme: string): string => intentFor({ scheme, bucket: root.bucket, key: '' }, false).area;
  const own = areaOf(root.scheme);
  const others = (otherSchemes[root.scheme] ?? []).map(areaOf);
  return (intent) =>
    others.some((other) => intent.area.startsWith(other))
      ? [intent, { ...intent, area: own + intent.area.slice(own.length) }]
      : [intent];
}

export function respelledScope({ scheme, bucket }: StoreUri, scope: Scope): Scope {
  const isAlias = (uri: StoreUri): boolean =>
    uri.bucket === bucket && otherSchemes[scheme]?.includes(uri.scheme) === true;
  const aliases = [...scope].filter(({ uri }) => isAlias(uri));
  if (aliases.length === 0) return scope;
  return new Scope([
    ...scope,
    ...aliases.map(({ uri, isShallow }) => ({ uri: { ...uri, scheme }, isShallow })),
  ]);
}

export function respelledUri({ scheme, bucket }: StoreUri, uri: string): string {
  const other = otherSchemes[scheme]?.find((each) => uri.startsWith(`${each}://${bucket}/`));
  return other === undefined ? uri : scheme + uri.slice(other.length);
}
