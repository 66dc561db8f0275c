/** What decides whether a lifecycle rule removes the remains of deleted job state. */
interface VersionRule {
  readonly prefix: string;
  readonly expirationDays?: number | undefined;
  readonly removesDeleteMarkers?: boolean | undefined;
  readonly removesOldVersions?: boolean | undefined;
}

/**
 * Returns the advice for a staging root in a versioned bucket, or `undefined` if its rules suffice.
 *
 * @param rules `undefined` if they cannot be read.
 */
export function oldVersionsAdvice(
  staging: { readonly bucket: string; readonly key: string },
  rules: readonly VersionRule[] | undefined,
): string | undefined {
  const prefix = staging.key === '' ? '' : `${staging.key}/`;
  const covering = (rules ?? []).filter((rule) => prefix.startsWith(rule.prefix));
  // S3 also removes delete markers under a rule that expires objects by their age.
  const removesMarkers = covering.some(
    (rule) => rule.removesDeleteMarkers === true || (rule.expirationDays ?? 0) > 0,
  );
  if (removesMarkers && covering.some((rule) => rule.removesOldVersions)) return undefined;
  const rule = {
    Status: 'Enabled',
    Filter: { Prefix: prefix },
    NoncurrentVersionExpiration: { NoncurrentDays: 1 },
    Expiration: { ExpiredObjectDeleteMarker: true },
  };
  const advice =
    rules === undefined
      ? 'Its lifecycle rules cannot be read. Make sure that they include'
      : 'Add this lifecycle rule';
  return (
    `bucket ${staging.bucket} is versioned, so every job leaves old versions and delete markers in the staging root, ` +
    `which slow down the listings of later commits. ${advice}: ${JSON.stringify(rule)}`
  );
}
