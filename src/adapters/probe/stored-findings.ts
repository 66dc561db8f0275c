import { probeResultLifeMs, probeResultPrefix } from '../../core/layout/staging-layout.js';
import { sha256Hex } from '../../core/records/canonical-json.js';
import { ignoreUnreadable } from '../../core/records/codec.js';
import { decodeProbeResult, encodeProbeResult, type ProbeResult } from '../../core/records/probe-result.js';
import { joinKey } from '../../core/uri.js';
import type { Clock } from '../../ports/clock.js';
import type { CallOptions, ObjectRef, ObjectStore } from '../../ports/object-store.js';
import { factNames, facts, isFitForStaging, type Findings } from './facts.js';
import { ignoreStoreError, otherEtag, probeCondition } from './trial.js';

/** Writers that start together may be throttled on this one key. Probing is then quicker than waiting. */
const withinMs = 2_000;
const recentMs = 3_600_000;

export interface Recalled {
  readonly findings: Findings;
  /** Findings that are not recent count only if the store confirms them. */
  readonly isRecent: boolean;
}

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

  async read(call: CallOptions): Promise<Recalled | undefined> {
    const found = await this.store.get(this.#object, { ...call, withinMs }).catch(ignoreStoreError);
    if (found === undefined) return undefined;
    try {
      const { features, testedMs } = decodeProbeResult(found.body, this.#object.key);
      // An object that is much younger than its content was copied, perhaps from a server that this one has replaced.
      if (testedMs !== undefined && found.lastModifiedMs - testedMs >= recentMs) return undefined;
      const ageMs = Math.abs(this.clock.nowMs() - found.lastModifiedMs);
      if (ageMs >= (testedMs === undefined ? recentMs : probeResultLifeMs)) return undefined;
      return { findings: shareable(features), isRecent: ageMs < recentMs };
    } catch (error) {
      ignoreUnreadable(error);
      return undefined;
    }
  }

  async write(findings: Findings, call: CallOptions): Promise<void> {
    if (!isFitForStaging(findings)) return;
    const body = encodeProbeResult({ features: shareable(findings), testedMs: this.clock.nowMs() });
    await this.store.put(this.#object, body, {}, { ...call, withinMs }).catch(ignoreStoreError);
  }

  /** No response to a job would reveal that a server has begun to ignore If-Match. Such a server deletes the findings here. */
  async surviveWrongEtag(call: CallOptions): Promise<boolean> {
    const deletion = probeCondition('If-Match on DELETE', () =>
      this.store.delete(this.#object, { ifMatch: otherEtag }, { ...call, withinMs }),
    );
    return (await deletion.catch(ignoreStoreError))?.value === true;
  }

  async forget(): Promise<void> {
    await this.store.delete(this.#object, {}, { withinMs }).catch(ignoreStoreError);
  }
}

function shareable(findings: Findings): ProbeResult['features'] {
  return Object.fromEntries(
    factNames.flatMap((name) => {
      const found = facts[name].dependsOn === 'server' ? findings[name] : undefined;
      if (found === undefined || found.wasDenied === true) return [];
      return [[name, { value: found.value, seen: found.seen }]];
    }),
  );
}
