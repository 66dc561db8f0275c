import * as z from 'zod';
import { canonicalJson, sha256Hex, type Json } from './canonical-json.js';
import type { JobToken } from '../ids.js';
import type { ObjectAttributes } from './object-attributes.js';
import type { Removals } from '../job/removals.js';
import type { WriterProtection } from '../job/writer-protection.js';
import { decodeJson, encodeJson } from './codec.js';

export const conflictModes = ['append', 'fail', 'replace'] as const;
const storedScopes = ['destination', 'partitions', 'paths'] as const;
/** Who keeps a job's task records. If neither value is set, the client tracks its own closed files. */
export const taskRecordKeepers = ['store', 'driver'] as const;

export interface JobOptions {
  readonly conflictMode: (typeof conflictModes)[number];
  readonly conflictScope: (typeof storedScopes)[number] | 'named';
  /** The directory URIs that the `paths` conflict scope applies to. */
  readonly conflictPaths: readonly string[];
  /** The directories that the `named` conflict scope applies to, relative to the destination. */
  readonly replacePartitions?: readonly string[] | undefined;
  /** The partitions in those directories still exist as directories after the commit. */
  readonly keepPartitionDirectories?: true | undefined;
  /** The commit fails rather than empty a partition. */
  readonly refuseEmptiedPartitions?: true | undefined;
  /** Files may be outside the destination, in any root that the caller may use. */
  readonly allowOtherLocations: boolean;
  readonly successMarker: boolean;
  /**
   * With `driver`, CommitTask returns the pendingset, and the driver submits all pendingsets at job commit.
   * If unset, CommitTask stores it. Releases up to 0.4.0 wrote `store` for closed-file records.
   */
  readonly taskRecords?: (typeof taskRecordKeepers)[number] | undefined;
  /**
   * With `driver` task records, CommitTask also stores the pendingset, batched with those of concurrent
   * tasks.
   */
  readonly recordGroups?: true | undefined;
  /** The commit replaces the manifests of the destination. */
  readonly publishManifest?: true | undefined;
  /** `replace` also deletes hidden files and the directories that it empties. */
  readonly replaceHidden?: true | undefined;
  /** The commit creates the destination directory if it would otherwise not exist. */
  readonly createDestination?: true | undefined;
  /** The success marker has 0 bytes. */
  readonly emptySuccessMarker?: true | undefined;
  /** The headers, tags and user metadata of every file. */
  readonly attributes?: ObjectAttributes | undefined;
  /** The job publishes at most one file, and an append does not overwrite an object with it. */
  readonly singleFile?: true | undefined;
  /** Of all jobs with this key and the same destination, only one is published. */
  readonly idempotencyKey?: string | undefined;
}

/** True if the commit must fail rather than overwrite an object. */
export function forbidsOverwrites({ conflictMode, singleFile }: JobOptions): boolean {
  return conflictMode === 'fail' || (conflictMode === 'append' && singleFile === true);
}

/** The cleanup settings of the daemon that set up a job. Other daemons of the staging root honour them. */
export interface Retention {
  readonly automaticGc: boolean;
  readonly ttlMs: number;
}

export const undoSchema = z.object({
  /** The token of the job that is undone. */
  of: z.string(),
  /** The operator. The job's principal is that of the undone job, whose rights apply. */
  by: z.string(),
  /** The idempotency key that the undo frees once it is done. */
  freesKey: z.string().optional(),
});

/**
 * The content of job.json. SetupJob writes it after resolving all earlier job attempts. Only `removals`
 * and `undo` change later.
 */
export interface JobRecord {
  readonly token: JobToken;
  readonly jobAttempt: number;
  /** The destination URI, with its canonical scheme. */
  readonly destination: string;
  /** Distinguishes a retry of SetupJob from a call by another driver. */
  readonly setupId: string;
  /** A hash of SetupJob's arguments. A retry has the same hash. */
  readonly fingerprint: string;
  readonly principal: string;
  readonly options: JobOptions;
  /** Base64 of the key that signs the handles of this job attempt. */
  readonly hmacKey: string;
  /** The earlier job attempt whose commit decision this attempt adopted. */
  readonly adopts?: number | undefined;
  /** The destination's scheme as the driver wrote it. Apache Hadoop opens `s3a://` but not `s3://`. */
  readonly manifestScheme?: string | undefined;
  readonly description: string;
  readonly createdAt: string;
  readonly retention?: Retention | undefined;
  readonly writerProtection?: WriterProtection | undefined;
  /**
   * The job that had used the idempotency key at SetupJob. It counts even if its receipt expires before the
   * commit.
   */
  readonly committedBy?: string | undefined;
  /** Tells the job from other writes that have its idempotency key by accident. */
  readonly writeName?: string | undefined;
  /** The commit must not overwrite a data file, because only an overlapping run can have written one. */
  readonly destinationWasNew?: true | undefined;
  /** Set with `destinationWasNew` if the commit must find no output of another job, under any name. */
  readonly destinationWasAbsent?: true | undefined;
  /**
   * No file had the destination's name at the first SetupJob. It is set only if the conflict mode covers some
   * partitions or paths, because such a job is not refused for that file.
   */
  readonly destinationWasNoFile?: true | undefined;
  /** The first run of the job's key, if the job's own session has deleted that run's data. */
  readonly reloads?: string | undefined;
  /** Set by AddRemovals. A cached record may lack the latest ones. */
  readonly removals?: Removals | undefined;
  /** Set for an undo. Earlier releases ignore it, and repair the job like any other. */
  readonly undo?: z.infer<typeof undoSchema> | undefined;
}

const format = 'commitbridge/job/4';
/** Each earlier format has a subset of the fields of the current one. */
const formats = ['commitbridge/job/1', 'commitbridge/job/2', 'commitbridge/job/3', format] as const;

const storeProtection = z.object({
  encryption: z
    .object({ mode: z.string(), kmsKeyId: z.string().optional(), context: z.string().optional() })
    .optional(),
  acl: z.string().optional(),
});

const keyValues = z.array(z.object({ key: z.string(), value: z.string() }));
const attributes = z.object({
  contentType: z.string().optional(),
  contentEncoding: z.string().optional(),
  cacheControl: z.string().optional(),
  tags: keyValues.optional(),
  metadata: keyValues.optional(),
  protection: storeProtection
    .extend({
      onlyBucket: z.string().optional(),
      alsoBuckets: z.array(z.string()).optional(),
      exceptBuckets: z.array(z.string()).optional(),
    })
    .optional(),
});

const schema = z.object({
  format: z.enum(formats),
  token: z.string(),
  jobAttempt: z.int().nonnegative(),
  destination: z.string(),
  setupId: z.string(),
  fingerprint: z.string(),
  principal: z.string(),
  options: z.object({
    conflictMode: z.enum(conflictModes),
    conflictScope: z.enum(storedScopes),
    conflictPaths: z.array(z.string()),
    namesPartitions: z.literal(true).optional(),
    keepPartitionDirectories: z.literal(true).optional(),
    refuseEmptiedPartitions: z.literal(true).optional(),
    allowOtherLocations: z.boolean(),
    successMarker: z.boolean(),
    taskRecords: z.enum(taskRecordKeepers).optional(),
    publishManifest: z.literal(true).optional(),
    recordGroups: z.literal(true).optional(),
    replaceHidden: z.literal(true).optional(),
    createDestination: z.literal(true).optional(),
    emptySuccessMarker: z.literal(true).optional(),
    attributes: attributes.optional(),
    singleFile: z.literal(true).optional(),
    idempotencyKey: z.string().optional(),
  }),
  hmacKey: z.string(),
  adopts: z.int().nonnegative().optional(),
  manifestScheme: z.string().optional(),
  description: z.string(),
  createdAt: z.string(),
  destinationWasNew: z.literal(true).optional(),
  destinationWasAbsent: z.literal(true).optional(),
  destinationWasNoFile: z.literal(true).optional(),
  retention: z.object({ automaticGc: z.boolean(), ttlMs: z.number() }).optional(),
  writerProtection: storeProtection
    .extend({ roots: z.array(storeProtection.extend({ uri: z.string() })).optional() })
    .optional(),
  committedBy: z.string().optional(),
  writeName: z.string().optional(),
  reloads: z.string().optional(),
  undo: undoSchema.optional(),
  removals: z
    .object({
      files: z.array(z.string()),
      directories: z.array(z.string()),
      filesMustExist: z.literal(true).optional(),
    })
    .optional(),
});

/**
 * Named partitions are stored as the `paths` scope. Earlier releases ignore the mark that tells the two
 * apart, so they can still end the job, and they replace the same directories.
 */
function storedOptions({ destination, options: { replacePartitions = [], ...options } }: JobRecord): Json {
  if (options.conflictScope !== 'named') return { ...options };
  const conflictPaths = replacePartitions.map((name) => withSlash(destination) + name);
  return { ...options, conflictScope: 'paths', conflictPaths, namesPartitions: true };
}

function withSlash(uri: string): string {
  return uri.endsWith('/') ? uri : `${uri}/`;
}

export function encodeJobRecord({ removals, ...record }: JobRecord): Uint8Array {
  return encodeJson({
    format,
    ...(removals !== undefined && { removals: { ...removals } }),
    ...record,
    options: storedOptions(record),
    retention: record.retention && { ...record.retention },
  });
}

export function decodeJobRecord(body: Uint8Array, where: string): JobRecord {
  const { format: _, ...record } = decodeJson(schema, body, where);
  const { namesPartitions, ...stored } = record.options;
  const nameOf = (path: string): string => path.slice(withSlash(record.destination).length);
  const options: JobOptions =
    namesPartitions === true
      ? {
          ...stored,
          conflictScope: 'named',
          conflictPaths: [],
          replacePartitions: stored.conflictPaths.map(nameOf),
        }
      : stored;
  return { ...record, options, token: record.token as JobToken };
}

/** Hashes the arguments of SetupJob. The caller's identity is not included. */
export function setupFingerprint(destination: string, options: JobOptions, description: string): string {
  const request: Json = { destination, options: { ...options }, description };
  return sha256Hex(canonicalJson(request));
}
