import { sha256Hex } from '../../core/records/canonical-json.js';
import { isCommitterError } from '../../core/errors.js';
import { decodeProbeResult, encodeProbeResult, type ProbeResult } from '../../core/records/probe-result.js';
import { probeLifeMs, probeResultPrefix } from '../../core/layout/staging-layout.js';
import { joinKey } from '../../core/uri.js';
import type { Clock } from '../../ports/clock.js';
import {
  isStoreError,
  type CallOptions,
  type ObjectRef,
  type ObjectStore,
} from '../../ports/object-store.js';
import { isFitForStaging, type Findings } from './findings.js';

/**
 * The features that depend on the server's software. The others depend on a writer's permissions, or on a setting of
 * the bucket that can change at any time (versioning, retention, Object Lock), so each process tests them itself.
 */
const ofServer: readonly (keyof Findings)[] = [
  'atomicPut',
  'currentListing',
  'conditionalOverwrite',
  'conditionalComplete',
  'conditionalDelete',
  'conditionalDeleteMany',
  'ranksUploadsByStart',
  'equalParts',
  'verifiesPartCrc32',
  'seekableListing',
];

/** Writers that start together may be throttled on this one key. Probing is then quicker than waiting. */
const withinMs = 2_000;

/** Shares a probe's findings with other processes through the staging root. A failure only costs a full probe. */
export class StoredFindings {
  readonly #object: ObjectRef;

  /** @param settings everything in the configuration that could change the findings. */
  constructor(
    private readonly store: ObjectStore,
    private readonly clock: Pick<Clock, 'nowMs'>,
    { bucket, key }: ObjectRef,
    settings: string,
  ) {
    this.#object = { bucket, key: joinKey(key, probeResultPrefix + sha256Hex(settings).slice(0, 24)) };
  }

  async read(call: CallOptions): Promise<Findings | undefined> {
    try {
      const found = await this.store.get(this.#object, { ...call, withinMs });
      if (found === undefined || Math.abs(this.clock.nowMs() - found.lastModifiedMs) >= probeLifeMs)
        return undefined;
      return shareable(decodeProbeResult(found.body, this.#object.key));
    } catch (error) {
      if (isStoreError(error) || isCommitterError(error, 'RECORD_UNREADABLE')) return undefined;
      throw error;
    }
  }

  async write(findings: Findings, call: CallOptions): Promise<void> {
    if (!isFitForStaging(findings)) return;
    try {
      await this.store.put(this.#object, encodeProbeResult(shareable(findings)), {}, { ...call, withinMs });
    } catch (error) {
      if (!isStoreError(error)) throw error;
    }
  }
}

function shareable(findings: Findings): ProbeResult {
  return Object.fromEntries(
    ofServer.flatMap((name) => {
      const found = findings[name];
      if (found === undefined || found.wasDenied === true) return [];
      return [[name, { value: found.value, seen: found.seen }]];
    }),
  );
}
