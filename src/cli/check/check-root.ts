import { factTests } from '../../adapters/probe/fact-tests.js';
import type { FactName, ProbedCapability } from '../../adapters/probe/facts.js';
import { needsMd5 } from '../../adapters/probe/part-tests.js';
import { probeIn } from '../../adapters/probe/probe-key.js';
import { Trial, type Probed } from '../../adapters/probe/trial.js';
import type { CapabilityOverrides, RootConfig } from '../../config/config.js';
import { presignPrice } from '../../core/text/advice.js';
import { formatUri } from '../../core/uri.js';
import type { Clock, Random } from '../../ports/clock.js';
import { isStoreError, lacksDeleteMany, type ObjectRef, type ObjectStore } from '../../ports/object-store.js';
import { checkClock } from './clock-skew.js';
import { explain, ok, subjectOf, type Finding, type Outcome } from './findings.js';
import { checkJobOutput } from './job-output.js';
import { checkLeftovers } from './leftovers.js';
import { checkAbortRules, checkArchiveRules, checkExpirationRules } from './lifecycle-rules.js';
import { checkConditionOfFiles, consequences } from './missing-conditions.js';
import { checkOldVersions } from './old-versions.js';
import { findRequiredCondition } from './required-condition.js';
import { conditionRaces } from './simultaneous-conditions.js';
import { placeOfStaging, readersOfStaging, unfitStaging, type StagingNeed } from './staging-roots.js';
import { checkUpload } from './trial-upload.js';
import { checkUndo } from './undo.js';

export interface CheckDeps {
  readonly clock: Clock;
  readonly random: Random;
  /** The capability overrides that the configuration sets for the root's store. */
  readonly configured: CapabilityOverrides;
  /** Stops the run between two checks, because each check removes its own test data. */
  readonly stop?: AbortSignal;
}

/**
 * Which part of a root the store holds. If the staging root is on another store, the two stores are checked
 * separately.
 */
export type Side = 'both' | 'staging' | 'files';

/** Number of keys for the staging probes: twice as many as the daemon uses at startup. */
const stagingKeys = 32;
/** Deadline for the first request. A user is waiting, and a wrong endpoint may never respond. */
const reachDeadlineMs = 15_000;

/**
 * Tests on the root's real store each feature that the commit protocol needs, and deletes the test objects
 * afterwards.
 */
export async function checkRoot(
  root: RootConfig,
  store: ObjectStore,
  deps: CheckDeps,
  side: Side = 'both',
): Promise<Finding[]> {
  const probe = new RootProbe(root, store, deps, side);
  const subject =
    side === 'staging' ? `roots[${root.index}].staging ${formatUri(root.staging)}` : subjectOf(root);
  const findings: Finding[] = [];
  let policy: Promise<Outcome | undefined> | undefined;
  for (const [check, run] of probe.checks()) {
    deps.stop?.throwIfAborted();
    const outcome = await run().catch(async (error: unknown) => {
      const isDenied = isStoreError(error) && error.details.deniedByPolicy !== undefined;
      return (
        (isDenied ? await (policy ??= findRequiredCondition(root, store, deps.random)) : undefined) ??
        explain(error, root)
      );
    });
    const isSame = (other: Finding): boolean =>
      other.status === outcome.status && causeIn(other.message) === causeIn(outcome.message);
    const isRefusal = outcome.status === 'failed' || outcome.status === 'unmet';
    const first = isRefusal ? findings.find(isSame) : undefined;
    const message = first === undefined ? outcome.message : `for the same reason as "${first.check}" above.`;
    findings.push({ subject, check, ...outcome, message });
    // If the store cannot be reached, all other checks would fail for the same reason.
    if (check === 'reach' && outcome.status !== 'ok') break;
  }
  return findings;
}

/**
 * Removes the request ID and the test object's name from an error message, so that errors with the same cause
 * compare equal.
 */
function causeIn(message: string): string {
  return message.replace(/ request_id=[^ )]+/, '').replace(/\S+\.commitbridge-\S+/g, '');
}

class RootProbe {
  private readonly capabilitiesKey: string;
  private putsConditionally = false;

  constructor(
    private readonly root: RootConfig,
    private readonly store: ObjectStore,
    private readonly deps: CheckDeps,
    private readonly side: Side,
  ) {
    this.capabilitiesKey = `stores.${root.store}.capabilities`;
  }

  checks(): readonly (readonly [string, () => Promise<Outcome>])[] {
    const { root, store, side } = this;
    const holdsState = side !== 'files';
    const holdsFiles = side !== 'staging';
    // Only S3-compatible servers and disks need these probes. Every other scheme has a single provider that
    // documents the behavior, and Cloud Storage throttles such tests.
    const isUndocumented = ['s3', 'file'].includes(root.location.scheme);
    const all: [name: string, applies: boolean, run: () => Promise<Outcome>][] = [
      ['reach', true, () => this.reach()],
      ['overwrite', holdsState, () => this.staging('overwrite')],
      [
        'conditional put',
        true,
        () => (holdsState ? this.staging('conditionalPut') : this.capability('conditionalPut')),
      ],
      [
        'conditional put of files',
        side === 'both' && root.location.bucket !== root.staging.bucket,
        () => this.trialIn(root.location).run(checkConditionOfFiles),
      ],
      ['simultaneous puts', holdsState && isUndocumented, () => this.staging('atomicPut')],
      ['listing after put', holdsState && isUndocumented, () => this.staging('currentListing')],
      ['conditional overwrite', true, () => this.capability('conditionalOverwrite')],
      ['clock', true, () => this.clockSkew()],
      ['conditional delete', true, () => this.capability('conditionalDelete')],
      [
        'conditional batch delete',
        holdsFiles && root.location.scheme === 's3',
        () => this.trait('conditionalDeleteMany'),
      ],
      ['upload', holdsFiles, () => this.trialIn(root.location).run(checkUpload)],
      ['file of a job', holdsFiles, () => this.trialIn(root.location).run((t) => checkJobOutput(root, t))],
      ['presigned part', holdsFiles, () => this.presignedPart()],
      [
        'checksum of parts',
        holdsFiles && root.location.scheme === 's3',
        () => this.trait('verifiesPartCrc32'),
      ],
      ['conditional complete', holdsFiles, () => this.capability('conditionalComplete')],
      ['sizes of parts', holdsFiles, () => this.trait('equalParts')],
      ['order of listings', holdsFiles && root.location.scheme === 's3', () => this.trait('seekableListing')],
      ['delete many', holdsState, () => this.deleteMany()],
      ['listing of uploads', holdsFiles, () => this.capability('listUploadsByPrefix')],
      ['lifecycle rule', holdsFiles, () => checkAbortRules(root, store)],
      ['expiration rule', holdsState, () => checkExpirationRules(root, store)],
      [
        'archive rule',
        holdsState && ['s3', 'oss'].includes(root.staging.scheme),
        () => checkArchiveRules(root, store),
      ],
      [
        'old versions',
        holdsState && root.staging.scheme === 's3',
        () => this.withStagingObject((object) => checkOldVersions(root, store, object)),
      ],
      ['undo', holdsFiles, () => checkUndo(root, (place) => this.trialIn(place))],
      ['place of staging', side === 'both', () => Promise.resolve(placeOfStaging(root))],
      [
        'readers of staging',
        holdsState && root.staging.scheme === 's3',
        () => Promise.resolve(readersOfStaging(root)),
      ],
      ['clean-up', true, () => checkLeftovers(root, store)],
    ];
    return all.filter(([, applies]) => applies).map(([name, , run]) => [name, run]);
  }

  private async reach(): Promise<Outcome> {
    const { location, staging } = this.root;
    for (const { bucket, key } of [location, staging])
      await this.store.list(bucket, dirPrefix(key), { maxKeys: 1 }, { withinMs: reachDeadlineMs });
    return ok('the store responds and accepts the credentials');
  }

  private async staging(name: StagingNeed): Promise<Outcome> {
    if (name === 'atomicPut' && !this.putsConditionally)
      return { status: 'skipped', message: 'this check needs a store with conditional PUT.' };
    const { value, seen } = await this.probe(name);
    if (!value) return { status: 'unmet', message: unfitStaging(this.root, name, seen) };
    this.putsConditionally ||= name === 'conditionalPut';
    return this.compareWithConfig(name, ok(`the store ${seen}`), value);
  }

  /**
   * Probes an optional capability. A missing one is only a warning, because the daemon detects it too and
   * works without it.
   */
  private async capability(name: keyof typeof consequences): Promise<Outcome> {
    const { value, seen } = await this.probe(name);
    const isRaced = name === 'conditionalOverwrite' || name === 'conditionalComplete';
    const raced =
      value && isRaced && this.root.location.scheme === 's3'
        ? await this.trialIn(this.root.staging).run(conditionRaces[name])
        : undefined;
    const worst = raced?.value === false ? raced : { value, seen };
    // The daemon uses a condition for files only if the store of the staging root has it too.
    const weakness = name !== 'listUploadsByPrefix' && {
      weakness: this.side === 'staging' ? ('stateLacksConditions' as const) : name,
    };
    const outcome: Outcome = worst.value
      ? ok(`the store ${seen}`)
      : { status: 'warn', message: `the store ${worst.seen}: ${consequences[name]}.`, ...weakness };
    return this.compareWithConfig(name, outcome, value);
  }

  /** The daemon's guarantees hold with either result. */
  private async trait(name: ProbedCapability): Promise<Outcome> {
    const { value, seen } = await this.probe(name);
    return this.compareWithConfig(name, ok(`the store ${seen}`), value);
  }

  private probe(name: FactName): Promise<Probed> {
    return this.trialIn(this.root.staging).run((t) => factTests[name](t, stagingKeys));
  }

  private trialIn(directory: ObjectRef): Trial {
    return new Trial(this.store, probeIn(directory, this.deps.random));
  }

  private compareWithConfig(name: FactName, outcome: Outcome, value: boolean): Outcome {
    const set: Partial<Record<FactName, boolean>> = this.deps.configured;
    const configured = set[name];
    if (configured === undefined || configured === value) return outcome;
    const key = `${this.capabilitiesKey}.${name}`;
    const message = `${outcome.message} ${key} contradicts this result and is ignored. Remove it.`;
    return { ...outcome, status: 'warn', message };
  }

  private clockSkew(): Promise<Outcome> {
    return this.withStagingObject((object) =>
      checkClock(this.store, object, this.deps.clock, this.side !== 'both'),
    );
  }

  private async presignedPart(): Promise<Outcome> {
    if (!this.store.capabilities.partUrls) return ok('parts go through the daemon on this type of store');
    if (!this.store.capabilities.presign) {
      return {
        status: 'skipped',
        message: `${this.capabilitiesKey}.presign is false: parts go through the daemon. ${presignPrice}.`,
      };
    }
    return this.trialIn(this.root.location).run(async (t) => {
      const upload = await t.open();
      const { url } = await this.store.presignPart(upload, 1, 60);
      if (!url.startsWith('http'))
        return { status: 'skipped', message: 'the store has no URL that other processes can use.' };
      try {
        const { value, seen } = await needsMd5(t, upload);
        const text = `the store ${seen}`;
        const outcome = ok(
          value ? `${text}, as in a bucket with Object Lock, so executors compute the MD5` : text,
        );
        return this.compareWithConfig('partsNeedMd5', outcome, value);
      } catch (error) {
        if (!isStoreError(error) || error.details.status === undefined) throw error;
        return {
          status: 'unmet',
          message:
            `the store rejected a PUT to a presigned URL (${error.message}). Check ` +
            `stores.${this.root.store}.endpoint, region and pathStyle. If a policy forbids presigned URLs, set ` +
            `${this.capabilitiesKey}.presign to false to send parts through the daemon. ${presignPrice}.`,
        };
      }
    });
  }

  private async deleteMany(): Promise<Outcome> {
    return this.withStagingObject(async (object) => {
      await this.store.put(object, Buffer.from('delete'), {});
      try {
        const { failed } = await this.store.deleteMany(object.bucket, [object.key]);
        const [first] = failed;
        if (first === undefined) return ok('the store deletes multiple objects in one request');
        return {
          status: 'unmet',
          message: `the store failed to delete an object in a bulk delete (${first.message}).`,
        };
      } catch (error) {
        if (!isStoreError(error, ...lacksDeleteMany)) throw error;
        return ok(
          `the bucket does not support DeleteMultipleObjects (${error.message}), so records are deleted one by one`,
        );
      }
    });
  }

  private async withStagingObject(use: (object: ObjectRef) => Promise<Outcome>): Promise<Outcome> {
    const object = probeIn(this.root.staging, this.deps.random);
    try {
      return await use(object);
    } finally {
      await this.store.delete(object, {}).catch(() => 'absent');
    }
  }
}

function dirPrefix(key: string): string {
  return key === '' ? '' : `${key}/`;
}
