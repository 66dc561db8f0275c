import { settings } from '../../core/text/advice.js';
import { CommitterError, isCommitterError, msg } from '../../core/errors.js';
import type { ProtectionPolicy } from '../../core/job/protection.js';
import { isSearchedForState, keysAfterMove } from '../../core/layout/staging-layout.js';
import { formatPlace, formatUri, isKeyWithin, isWithin, type StoreUri } from '../../core/uri.js';
import { signsParts, type PutOptions } from '../../ports/object-store.js';
import type { FencedStore } from '../../ports/signed-writes.js';

/** A configured URI prefix that jobs may write to. */
export interface Root {
  readonly uri: StoreUri;
  /** Name under `stores` in the configuration. */
  readonly storeName: string;
  readonly store: FencedStore;
  /** The name of the store that holds the staging root, if that is a different store. */
  readonly stagingStoreName?: string;
  /**
   * The staging root. `scheme` is set only if it is on a different store than the output. `store` then routes
   * to both.
   */
  readonly staging: { readonly scheme?: string; readonly bucket: string; readonly key: string };
  /** What the records have shown of their bucket so far. A versioned one keeps them after their deletion. */
  readonly stagingBucket?: { isVersioned?: boolean };
  /** Earlier staging roots on the output's store. Their jobs are still ended, but no new job uses them. */
  readonly formerStagings?: readonly Root['staging'][] | undefined;
  /** The principals that may use this root. `undefined` admits all callers, and an empty list none. */
  readonly principals: readonly string[] | undefined;
  /** Further principals, which may only list committed files. */
  readonly readers?: readonly string[] | undefined;
  /**
   * `exclusive` means that only Commitbridge jobs open uploads here, and only one job at a time per
   * destination.
   */
  readonly listing?: 'never' | 'exclusive';
  /** `stream` means that clients get no presigned URLs and must send parts through the daemon. */
  readonly dataPlane?: 'direct' | 'stream';
  readonly protection?: ProtectionPolicy;
  /**
   * Set by an operator's command if the store has lost its conditional PUT. A record's key is then checked
   * and written. A daemon could write in between, so the operator must have stopped the job.
   */
  readonly lacksConditionalPut?: true;
}

export function ifAbsent({ lacksConditionalPut }: Root): PutOptions {
  return lacksConditionalPut ? {} : { ifNoneMatch: '*' };
}

/** Whether clients may send parts directly to the store. Streaming through the daemon is always allowed. */
export function isDirect({ dataPlane, store }: Root): boolean {
  return dataPlane !== 'stream' && signsParts(store.capabilities);
}

/** Formats a root's staging root for operators. */
export function stagingName({ uri, staging }: Root): string {
  return formatPlace({ scheme: uri.scheme, ...staging });
}

/** Identifies a key in the bucket of a staging root. Two stores may have buckets with the same name. */
export function stagedName({ storeName, stagingStoreName, staging }: Root, key: string): string {
  return `${stagingStoreName ?? storeName} ${staging.bucket}/${key}`;
}

/** The root as it was with each of its former staging roots. */
export function formerRoots({ formerStagings = [], stagingStoreName, ...root }: Root): Root[] {
  return formerStagings.map(({ bucket, key }) => ({ ...root, staging: { bucket, key } }));
}

/** Finds the root of a URI. If roots are nested, the longest matching prefix wins. */
export class Roots {
  readonly #roots: readonly Root[];
  readonly #withFormer: readonly Root[];

  constructor(roots: readonly Root[]) {
    this.#roots = [...roots].sort((a, b) => b.uri.key.length - a.uri.key.length);
    this.#withFormer = [...roots, ...roots.flatMap(formerRoots)];
  }

  get all(): readonly Root[] {
    return this.#roots;
  }

  /** Nested roots come before those around them. */
  writableBy(principal: string): Root[] {
    return this.#roots.filter(({ principals }) => principals?.includes(principal) !== false);
  }

  /** Returns the store for a location that a record refers to. It does not check the caller's permissions. */
  storeOf(place: StoreUri): FencedStore {
    return this.requireRoot(place).store;
  }

  /** Returns false if {@link resolve} would reject the URI for this principal. */
  mayUse(uri: StoreUri, principal: string): boolean {
    try {
      this.resolve(uri, principal);
      return true;
    } catch (error) {
      if (isCommitterError(error, 'OUTSIDE_ROOTS', 'PRINCIPAL_NOT_ALLOWED')) return false;
      throw error;
    }
  }

  /**
   * Also checks the roots inside the directory, because a list without their files would look complete.
   *
   * @throws CommitterError OUTSIDE_ROOTS or PRINCIPAL_NOT_ALLOWED if the principal may not list it.
   */
  requireReader(directory: StoreUri, principal: string): Root {
    const root = this.requireRoot(directory);
    const inner = this.#roots.filter(({ uri }) => isWithin(directory, uri));
    for (const { uri, principals, readers = [] } of [root, ...inner]) {
      if (principals === undefined || principals.includes(principal) || readers.includes(principal)) continue;
      throw new CommitterError(
        'PRINCIPAL_NOT_ALLOWED',
        `${principal} may not list the root ${formatUri(uri)}: see roots[].readers`,
      );
    }
    return root;
  }

  /** True if the URI is inside any staging root. Those locations hold job state and never output. */
  isStaging(uri: StoreUri): boolean {
    return this.#withFormer.some(
      ({ uri: { scheme }, staging }) =>
        // A root's store routes requests by bucket and key alone, so the staging prefix is reserved under
        // both schemes.
        (scheme === uri.scheme || staging.scheme === uri.scheme) &&
        staging.bucket === uri.bucket &&
        isKeyWithin(staging.key, uri.key),
    );
  }

  /** Returns `undefined` if no root contains the URI. */
  rootOf(uri: StoreUri): Root | undefined {
    return this.#roots.find((candidate) => isWithin(candidate.uri, uri));
  }

  /** @throws CommitterError OUTSIDE_ROOTS */
  requireRoot(uri: StoreUri): Root {
    const root = this.rootOf(uri);
    if (root !== undefined) return root;
    throw new CommitterError(
      'OUTSIDE_ROOTS',
      `${formatUri(uri)} is not inside any configured root: add one to \`roots\` in the daemon's configuration, or give \`serve\` a root that contains this path`,
    );
  }

  /**
   * Returns the root of a URI that a principal wants to write to.
   *
   * @throws CommitterError OUTSIDE_ROOTS if no root contains the URI, or it is reserved for job state.
   * @throws CommitterError PRINCIPAL_NOT_ALLOWED if the principal may not use the root.
   */
  resolve(uri: StoreUri, principal: string): Root {
    const root = this.requireRoot(uri);
    if (this.isStaging(uri)) {
      throw new CommitterError(
        'OUTSIDE_ROOTS',
        msg`${formatUri(uri)} is inside a staging root, which is reserved for job state: write elsewhere, or change ${settings.staging}. ${keysAfterMove}`,
      );
    }
    if (isSearchedForState(uri.key)) {
      throw new CommitterError(
        'OUTSIDE_ROOTS',
        `${formatUri(uri)} is reserved, because other writers would take its directory for a staging root: choose another name`,
      );
    }
    if (root.principals !== undefined && !root.principals.includes(principal)) {
      throw new CommitterError(
        'PRINCIPAL_NOT_ALLOWED',
        `${principal} may not use the root ${formatUri(root.uri)}: see roots[].principals`,
      );
    }
    return root;
  }
}
