import type { RootConfig } from '../../config/config.js';
import type { Weakness } from '../../core/guarantees.js';
import { formatUri } from '../../core/uri.js';
import { render } from '../../core/text/message.js';
import { StoreError } from '../../ports/object-store.js';

/**
 * One line of the output of `check`. The status `unmet` means that the store responds but lacks a required
 * behavior.
 */
export interface Finding {
  readonly subject: string;
  readonly check: string;
  readonly status: 'ok' | 'warn' | 'skipped' | 'failed' | 'unmet' | 'unreachable';
  readonly message: string;
  /** What this finding means for the guarantees. It is not printed. */
  readonly weakness?: Weakness;
  /** What this check had to leave open. It is not printed either. */
  readonly gap?: Gap;
  /** Only the line of a guarantee has these lists of causes. */
  readonly weakenedBy?: readonly string[];
  readonly notTested?: readonly string[];
}

/** Something that was not tested. Without a weakness that it could hide, it concerns every guarantee. */
export interface Gap {
  readonly what: string;
  readonly hides?: Weakness;
}

export type Outcome = Omit<Finding, 'subject' | 'check'>;

export function subjectOf({ index, uri }: RootConfig): string {
  return `roots[${index}] ${uri}`;
}

/** Turns a failed store request into a finding that names the cause and the configuration key to change. */
export function explain(error: unknown, root: RootConfig): Outcome {
  if (!(error instanceof StoreError)) {
    return { status: 'failed', message: error instanceof Error ? error.message : String(error) };
  }
  const store = `stores.${root.store}`;
  const hasRegion = ['s3', 'oss'].includes(root.location.scheme);
  const address = `${store}.endpoint${hasRegion ? ` and ${store}.region` : ''}`;
  const cause = messageWithStoreName(error, root);
  // Errors from a disk already name the path and the fix. Advice about endpoints, buckets or credentials
  // would not apply.
  if (root.location.scheme === 'file') {
    const isTransient = error.isTransient || error.kind === 'cancelled';
    return { status: isTransient ? 'unreachable' : 'failed', message: `${cause}: see roots[${root.index}].` };
  }
  if (error.details.hasAdvice === true && !error.isTransient)
    return { status: 'failed', message: `${cause}.` };
  switch (error.kind) {
    case 'no-such-bucket': {
      const { location, staging } = root;
      const buckets =
        location.bucket === staging.bucket ? location.bucket : `${location.bucket} or ${staging.bucket}`;
      return {
        status: 'failed',
        message: `bucket ${buckets} doesn't exist: create it, or change roots[${root.index}].uri or staging.`,
      };
    }
    case 'no-credentials':
      return {
        status: 'failed',
        message:
          `cannot obtain credentials (${cause}): set ${store}.credentials, or provide them through the environment, ` +
          "the shared credential files or the machine's role.",
      };
    case 'access-denied':
    case 'expired-credentials':
      return {
        status: 'failed',
        message:
          `the store rejected the credentials (${cause}): change ${store}.credentials, or grant them access to ` +
          `${formatUri(root.location)} and ${formatUri(root.staging)}${bucketPolicyHint(root)}.`,
      };
    case 'unavailable':
    case 'timeout':
      if (error.details.code === 'RequestTimeTooSkewed') return { status: 'failed', message: `${cause}.` };
      if (error.details.isOfCredentials === true)
        return { status: 'unreachable', message: `cannot obtain credentials (${cause}): try again later.` };
      return {
        status: 'unreachable',
        message: `the store does not respond (${cause}): check ${address}.`,
      };
    case 'cancelled':
      // A request is cancelled only if the daemon's startup probe reaches its deadline.
      return {
        status: 'unreachable',
        message: `the store did not respond in time (${cause}): check ${address}.`,
      };
    case 'throttled':
      return {
        status: 'unreachable',
        message: `the store throttles requests (${cause}): try again later.`,
      };
    default:
      return { status: 'failed', message: `${cause} (${error.kind}, store ${root.store}).` };
  }
}

function bucketPolicyHint({ location: { scheme }, store }: RootConfig): string {
  if (scheme === 'abfss') return '';
  const keys = scheme === 'gs' ? 'encryption or userProject' : 'acl, encryption or requesterPays';
  return `; a bucket policy may also require stores.${store}.${keys}`;
}

/**
 * Returns the error's message with the real store name. Adapters do not know that name, so they write
 * `stores.NAME`.
 */
export function messageWithStoreName(error: StoreError, { store }: RootConfig): string {
  return render(error, (setting) =>
    setting.startsWith('store.') ? `stores.${store}${setting.slice('store'.length)}` : undefined,
  );
}

export function ok(message: string): Outcome {
  return { status: 'ok', message };
}
