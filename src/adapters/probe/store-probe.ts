import { setMaxListeners } from 'node:events';
import type { CallSignal } from '../../ports/call-signal.js';
import type { Random } from '../../ports/clock.js';
import type { Logger } from '../../ports/logger.js';
import {
  isStoreError,
  StoreError,
  type ObjectRef,
  type ObjectStore,
  type StoreCapabilities,
} from '../../ports/object-store.js';
import { capabilityProbes, type Probed, type ProbedCapability } from './capability-probes.js';
import { isFitForStaging, type Findings } from './findings.js';
import { probeKey } from './probe-key.js';
import type { ProbeMemory } from './recent-probes.js';
import { stagingProbes, type StagingProperty } from './staging-probes.js';
import type { StoredFindings } from './stored-findings.js';

export interface StoreProbeOptions {
  /** Name of the store in the configuration. */
  readonly name: string;
  /** The directories that the probe writes to, one in each bucket to be probed. */
  readonly places: readonly ObjectRef[];
  /** One directory in each further bucket that receives output files but holds no job state. */
  readonly outputs: readonly ObjectRef[];
  /** Capabilities that the operator configured. They apply only if the probe has no result for them. */
  readonly configured: Partial<Readonly<Record<ProbedCapability, boolean>>>;
  /** Capabilities that are not probed, because the store's vendor documents them. The adapter's values apply. */
  readonly documented: readonly ProbedCapability[];
  /** Whether to test the places for each {@link StagingProperty}. Otherwise they are assumed to have them. */
  readonly testsStaging?: boolean;
  /** The findings of other processes. It may be set only if there is a single place. */
  readonly stored?: StoredFindings | undefined;
  readonly memory?: ProbeMemory | undefined;
  readonly random: Pick<Random, 'bytes'>;
  readonly logger: Logger;
}

/**
 * Defaults for capabilities without a probe result. They are safe on any store, but may be slower or report less. The
 * conditional PUT is assumed, because there is no fallback for it. The conditional Complete is assumed, because a
 * Complete without the condition could overwrite another writer's object.
 */
const safeDefaults: Readonly<Record<ProbedCapability, boolean>> = {
  overwrite: true,
  conditionalPut: true,
  conditionalOverwrite: false,
  conditionalComplete: true,
  ranksUploadsByStart: true,
  conditionalDelete: false,
  conditionalDeleteMany: false,
  equalParts: true,
  // Clients send an MD5 anyway. Assuming that it is required would turn away older clients.
  partsNeedMd5: false,
  verifiesPartCrc32: false,
  listUploadsByPrefix: true,
  seekableListing: false,
};

const names = Object.keys(capabilityProbes) as ProbedCapability[];
const stagingProperties = Object.keys(stagingProbes) as StagingProperty[];

/**
 * The number of keys per staging test. They are tested concurrently, so the test adds only a few round trips to
 * startup.
 */
const stagingKeys = 16;

/** Probes the capabilities of a store once, and remembers the result. */
export class StoreProbe {
  capabilities: StoreCapabilities;
  #shown: Findings | undefined;
  #inFlight: Promise<void> | undefined;
  readonly #stop = new AbortController();

  constructor(
    private readonly store: ObjectStore,
    private readonly options: StoreProbeOptions,
  ) {
    // Every probe request listens to this signal, and many are in flight at once.
    setMaxListeners(0, this.#stop.signal);
    this.#shown = options.places.length === 0 ? {} : options.memory?.stores.get(options.name);
    this.capabilities = this.#capabilitiesBy(this.#shown ?? {});
  }

  get isDone(): boolean {
    return this.#shown !== undefined;
  }

  /**
   * Runs the probe, or joins the run in progress. The signal cancels only this caller's wait, not the probe.
   *
   * @throws StoreError if the store did not respond. The next call then probes again.
   */
  async run(signal: CallSignal | undefined): Promise<void> {
    if (this.isDone) return;
    this.#inFlight ??= this.#probe().finally(() => (this.#inFlight = undefined));
    await unlessAborted(this.#inFlight, signal);
  }

  /**
   * Describes what the store does instead, as text that follows "the store". Returns `undefined` if it has the
   * capability.
   */
  lacks(name: ProbedCapability | StagingProperty): string | undefined {
    if (name === 'atomicPut' || name === 'currentListing') {
      const probed = this.#shown?.[name];
      return probed?.value === false ? probed.seen : undefined;
    }
    if (this.capabilities[name] === true) return undefined;
    return this.#shown?.[name]?.seen ?? `could not be confirmed to have the capability ${name}`;
  }

  /** Cancels a running probe, and waits until it has removed its test objects. */
  async close(): Promise<void> {
    this.#stop.abort();
    await this.#inFlight?.catch(() => undefined);
  }

  async #probe(): Promise<void> {
    const { places, outputs } = this.options;
    const results = await Promise.allSettled(places.map((place) => this.#probePlace(place)));
    const shown = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
    const failed = results.find((result) => result.status === 'rejected');
    if (shown.length === 0 && failed !== undefined) throw failed.reason;
    if (failed !== undefined) {
      // One broken bucket must not block jobs that use the other buckets.
      const { name: store, logger } = this.options;
      logger.warn('could not probe a staging bucket', { store, error: failed.reason });
    }
    const ofOutputs = await Promise.all(outputs.map((output) => this.#probeEach(output, ['partsNeedMd5'])));
    const { seekableListing, ...others } = leastOf([...shown, ...ofOutputs]);
    // On Ozone the order of listings depends on the bucket, so the result says nothing about a bucket that was not listed.
    const listed = shown.filter((place) => place.seekableListing !== undefined).length;
    const isOrderKnown = seekableListing?.value === false || listed === places.length + outputs.length;
    this.#shown = { ...others, ...(isOrderKnown && seekableListing !== undefined && { seekableListing }) };
    this.capabilities = this.#capabilitiesBy(this.#shown);
    this.#report(this.#shown);
    this.#remember(this.#shown);
  }

  /** After an inconclusive test, the next engine of this process probes again. */
  #remember(shown: Findings): void {
    const { name, documented, memory } = this.options;
    const isComplete = names.every((each) => each in shown || documented.includes(each));
    if (isComplete && isFitForStaging(shown)) memory?.stores.set(name, shown);
  }

  /**
   * Probes the conditional PUT first, which shows that the store is reachable. Later failures then affect only one
   * capability.
   */
  async #probePlace(place: ObjectRef): Promise<Findings> {
    const { stored, testsStaging = false } = this.options;
    const call = { signal: this.#stop.signal };
    const conditionalPut = await this.#probeOne('conditionalPut', place);
    // Only findings with a working conditional PUT are stored. Without it, the bucket has changed since.
    const known = conditionalPut.value ? await stored?.read(call) : undefined;
    const others = names.filter((name) => name !== 'conditionalPut' && known?.[name] === undefined);
    const capabilities = this.#probeEach(place, others);
    const isTested =
      conditionalPut.value && testsStaging && stagingProperties.some((name) => known?.[name] === undefined);
    const staging = isTested ? this.#testStaging(place) : Promise.resolve({});
    // If one of the two tests fails, still wait for the other to remove its objects.
    await Promise.allSettled([capabilities, staging]);
    const shown = { ...known, conditionalPut, ...(await capabilities), ...(await staging) };
    // Storing reused findings again would keep them from ever expiring.
    if (known === undefined) await stored?.write(shown, call);
    return shown;
  }

  /** A failed request fails the whole probe, because no safe value can be assumed for these properties. */
  async #testStaging({ bucket, key }: ObjectRef): Promise<Findings> {
    const shown: Partial<Record<StagingProperty, Probed>> = {};
    for (const name of stagingProperties) {
      const object = { bucket, key: probeKey(key, this.options.random) };
      shown[name] = await stagingProbes[name](this.store, object, stagingKeys, {
        signal: this.#stop.signal,
      });
    }
    return shown;
  }

  /** Probes the given capabilities. A capability whose probe fails is logged and left out of the result. */
  async #probeEach(place: ObjectRef, wanted: readonly ProbedCapability[]): Promise<Findings> {
    const { documented, logger, name: store } = this.options;
    const entries = await Promise.all(
      wanted
        .filter((name) => !documented.includes(name))
        .map(async (name) => {
          try {
            return [[name, await this.#probeOne(name, place)] as const];
          } catch (error) {
            if (!isStoreError(error) || error.kind === 'cancelled') throw error;
            // SetupJob reports a missing permission once, however many tests have needed it.
            const level = error.details.deniedByPolicy === undefined ? 'warn' : 'info';
            logger[level]('could not probe a capability of the store', {
              store,
              bucket: place.bucket,
              capability: name,
              why: error.message,
            });
            return [];
          }
        }),
    );
    return Object.fromEntries(entries.flat());
  }

  #probeOne(name: ProbedCapability, { bucket, key }: ObjectRef): Promise<Probed> {
    const object = { bucket, key: probeKey(key, this.options.random) };
    return capabilityProbes[name](this.store, object, { signal: this.#stop.signal });
  }

  #capabilitiesBy(shown: Findings): StoreCapabilities {
    const { configured, documented } = this.options;
    const { capabilities } = this.store;
    const valueOf = (name: ProbedCapability): boolean =>
      shown[name]?.value ??
      configured[name] ??
      (documented.includes(name) ? capabilities[name] === true : safeDefaults[name]);
    return { ...capabilities, ...Object.fromEntries(names.map((name) => [name, valueOf(name)])) };
  }

  #report(shown: Findings): void {
    const { name: store, configured, logger } = this.options;
    const values = names.map((name) => [name, this.capabilities[name]] as const);
    logger.info('store probed', { store, ...Object.fromEntries(values) });
    for (const [name, probed] of Object.entries(shown)) {
      const said = configured[name as ProbedCapability];
      if (said === undefined || said === probed.value) continue;
      logger.warn('a configured capability differs from the store’s behaviour; using the probed value', {
        store,
        key: `stores.${store}.capabilities.${name}`,
        configured: said,
        seen: probed.seen,
      });
    }
  }
}

/** Combines the results for several buckets. For each capability, the most restrictive result wins. */
function leastOf(places: readonly Findings[]): Findings {
  const least: Partial<Record<keyof Findings, Probed>> = {};
  for (const name of [...names, ...stagingProperties]) {
    const probed = places.flatMap((shown) => shown[name] ?? []);
    const worse = name === 'equalParts' || name === 'ranksUploadsByStart' || name === 'partsNeedMd5';
    const decisive = probed.find(({ value }) => value === worse) ?? probed[0];
    if (decisive !== undefined) least[name] = decisive;
  }
  return least;
}

async function unlessAborted(work: Promise<void>, signal: CallSignal | undefined): Promise<void> {
  if (signal === undefined) return work;
  let onAbort: () => void = () => undefined;
  const aborted = new Promise<never>((_resolve, reject) => {
    onAbort = () =>
      reject(
        new StoreError('cancelled', 'the request was cancelled while the store was being probed', {
          cause: signal.reason,
        }),
      );
    if (signal.aborted) onAbort();
    else signal.addEventListener('abort', onAbort, { once: true });
  });
  try {
    await Promise.race([work, aborted]);
  } finally {
    signal.removeEventListener('abort', onAbort);
  }
}
