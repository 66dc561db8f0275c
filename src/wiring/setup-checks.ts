import { AttributeProbe } from '../adapters/probe/attribute-probe.js';
import { KmsKeyProbe } from '../adapters/probe/kms-key-probe.js';
import { OutputProbe, tryRenames } from '../adapters/probe/output-probe.js';
import type { StoreProbe } from '../adapters/probe/store-probe.js';
import type { Root } from '../app/records/roots.js';
import type { Probes } from '../app/requests/context.js';
import type { RootConfig } from '../config/config.js';
import { formatUri } from '../core/uri.js';
import type { ObjectRef, ObjectStore } from '../ports/object-store.js';
import { unfenced } from '../ports/signed-writes.js';
import { canHoldState } from '../ports/store-capabilities.js';
import { GuessedStagings } from '../staging/guessed-stagings.js';
import { OtherStagings } from '../staging/other-stagings.js';
import { claimPrivateKeys } from '../staging/private-keys.js';
import { refuseSplitQueue } from '../staging/split-queues.js';
import { StagingMarkers } from '../staging/staging-markers.js';
import type { ProbeDeps } from './store-probes.js';

/** A notebook's first job may come hours after the probe, when a key or a policy has changed. */
const rehearsalLifeMs = 60_000;

/** @param probes the probe of each root's staging root, by the root's index. */
export function setupChecks(
  roots: readonly RootConfig[],
  stores: ReadonlyMap<string, ObjectStore>,
  probes: ReadonlyMap<number, StoreProbe>,
  { clock, random, logger, memory }: ProbeDeps,
): Probes {
  const outputProbe = new OutputProbe(random, memory?.outputs);
  const attributeProbe = new AttributeProbe(random);
  const keyProbe = new KmsKeyProbe(random);
  const otherStagings = new OtherStagings(roots, stores);
  const stagingMarkers = new StagingMarkers(roots);
  const guessedStagings = new GuessedStagings(roots, stores, random);
  const absent = roots.flatMap(({ absentStagings = [] }) => absentStagings);
  const probeByUri = new Map(roots.map(({ location, index }) => [formatUri(location), probes.get(index)]));
  const startMs = clock.nowMs();
  return {
    confirmStaging: ({ uri }, call) => guessedStagings.confirm(uri, call),
    startProbe: async ({ uri }) => probeByUri.get(formatUri(uri))?.start(undefined),
    refuseSplitQueue: (root, destination) => refuseSplitQueue(root, destination, absent),
    claimPrivateKeys,
    async tryOutput(root, destination, hasManifest = false) {
      const { uri } = root;
      const store = unfenced(root.store);
      const probe = probeByUri.get(formatUri(uri));
      // SetupJob refuses such a store, which may not let a trial remove its objects.
      const isUnfit = (): boolean => probe?.isDone === true && !canHoldState(store.capabilities);
      if (isUnfit()) return [];
      const skipsStaging = async (): Promise<boolean> => {
        await probe?.run(undefined);
        return isUnfit() || (probe?.isConfirmed === true && clock.nowMs() - startMs < rehearsalLifeMs);
      };
      const staging = root.staging.scheme === undefined ? root.staging : undefined;
      const [warnings, missing] = await Promise.all([
        otherStagings.warningsForJob(destination),
        outputProbe.run(formatUri(uri), { store, root: uri, destination, staging, skipsStaging }),
        stagingMarkers.ensure(root),
      ]);
      for (const why of warnings) logger.warn('staging root needs attention', { why });
      return [...missing, ...(await tryRenames(store, destination, hasManifest))];
    },
    tryAttributes(root, directory, attributes) {
      const place = { store: unfenced(root.store), directory, scratch: scratchOf(root) };
      return attributeProbe.run(formatUri(root.uri), place, attributes);
    },
    isOwnKey: (root, asked) =>
      keyProbe.isOwnKey(formatUri(root.uri), unfenced(root.store), scratchOf(root), asked),
  };
}

/** A directory for test objects, in the root's own bucket. */
function scratchOf({ uri, staging }: Root): ObjectRef {
  return staging.scheme === undefined && staging.bucket === uri.bucket ? staging : uri;
}
