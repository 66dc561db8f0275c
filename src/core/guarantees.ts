// What Commitbridge promises. `check` reports this table, and docs/reference/guarantees.md is generated from
// it with `npm run gen`. Links are relative to that page.

export interface Guarantee {
  readonly id: `G${number}`;
  readonly title: string;
  readonly promise: string;
  readonly assumptions: readonly string[];
  readonly weakenedBy: readonly Weakness[];
}

/** The properties of a root that weaken a guarantee. `check` detects each of them. */
export const weaknesses = {
  noPresign: {
    cause: 'presign: false',
    effect:
      'Requests do not expire. A daemon that stalls just before a DELETE or PUT sends it when it resumes, however late. ' +
      "Only the request's condition, if it has one, then protects a later job's file of the same name. " +
      'This is the default for `gs://` without a configuration file, unless the credentials are a service account key or an HMAC key.',
  },
  noExpiry: {
    cause: 'expired URLs are accepted',
    effect:
      'The store or its gateway ignores the expiry of signed URLs. A DELETE or PUT that is delayed can then hit the files of a later job, as with `presign: false`.',
  },
  disk: {
    cause: 'a disk',
    effect:
      "The daemon checks a request's expiry in its own process. If it stalls right after that check, it still deletes or " +
      "replaces the file when it resumes. That can hit a later job's file of the same name.",
  },
  conditionalPut: {
    cause: 'no conditional PUT',
    effect: 'An inline file or `_SUCCESS` can replace an object that another writer has just created.',
  },
  conditionalComplete: {
    cause: 'no conditional completion of uploads',
    effect:
      'A commit silently replaces a file that another writer creates under the same name during the commit. A rollback then ' +
      'leaves that name empty. On OSS, this applies except in the conflict mode `fail`.',
  },
  conditionalOverwrite: {
    cause: 'no conditional overwrite',
    effect:
      'The daemon checks an object and then replaces it. A version that another writer stores between those steps is lost. ' +
      'The gap is usually milliseconds, and at most 30 s if requests expire.',
  },
  conditionalDelete: {
    cause: 'no conditional DELETE',
    effect:
      'The daemon checks an object and then deletes it, with the same gap. For 30 s, a DELETE from a stalled or ' +
      'crashed daemon can also remove a newer `_SUCCESS`, of the same job or a later one.',
  },
  stateLacksConditions: {
    cause: 'a staging store with fewer conditions',
    effect:
      'If the staging root is on a disk, or on another store without conditional overwrites or DELETEs, the daemon does not use them for files either.',
  },
  noMetadata: {
    cause: 'no user metadata',
    effect:
      "Without `commitbridge-id`, a rollback takes the job's files for another writer's, and keeps them.",
  },
  retention: {
    cause: 'a retention policy',
    effect: "A rollback cannot delete the job's visible files.",
  },
  stateOnDisk: {
    cause: 'job state on a disk',
    effect:
      'If the disk is lost, a half-published job in the bucket can be neither finished nor rolled back, and its keys are free again.',
  },
  noFsync: {
    cause: 'fsync: false',
    effect: 'A power failure can lose committed files, job state and used keys.',
  },
  stateExpires: {
    cause: 'a lifecycle rule on job state',
    effect:
      'A rule that deletes or archives objects in the staging root within 30 days, or on a date, can take the state of a running job, or a used key.',
  },
  splitClocks: {
    cause: 'two stores whose clocks differ',
    effect:
      'If the staging root is on another store, a resumed commit can mistake a new file for an old one, or the reverse. ' +
      "`check` reports this if a store's clock differs from its own by 2 s.",
  },
  otherStaging: {
    cause: 'another staging root',
    effect:
      "Writers with different staging roots do not see each other's commits, dead jobs or keys. Writers with " +
      'different rights can [end up in different places](staging.md).',
  },
  noRecovery: {
    cause: 'recovery.enabled: false',
    effect: 'A dead commit stays as it is, and conflicting commits wait, until an operator ends it.',
  },
  lateRecovery: {
    cause: 'a long recovery.after',
    effect: 'With more than four minutes, a dead commit stays as it is for more than five.',
  },
} as const;

export type Weakness = keyof typeof weaknesses;

export const guarantees: readonly Guarantee[] = [
  {
    id: 'G1',
    title: 'Nothing is visible before the commit',
    promise:
      'A job that fails before its commit changes no data. Only a static overwrite from Spark may have removed `_SUCCESS`.',
    assumptions: [
      'The job writes through Commitbridge, and Spark does not [drop the table first](spark.md#overwriting-a-table).',
    ],
    weakenedBy: [],
  },
  {
    id: 'G2',
    title: "Each task's output appears once",
    promise: 'A commit publishes one attempt of each task, despite retries, speculation and restarts.',
    assumptions: [
      'The driver commits the job. [A manual commit](../tasks/repair.md#committing-an-undecided-job) publishes only the tasks that had finished.',
      'A task that runs again gets the same input rows. A shuffle on a random value breaks that if its files are lost. Spark 4.2 then fails the job, but Spark 3.5 can succeed with missing and repeated rows under any committer. Checkpoint such a DataFrame before its shuffle.',
      'A rerun is another job, so it adds its rows again unless it has an idempotency key.',
    ],
    weakenedBy: [],
  },
  {
    id: 'G3',
    title: 'A commit survives a crash',
    promise: "After the repair, all of the job's files are visible or none are.",
    assumptions: [
      "No other program changes the job's files or aborts its uploads meanwhile. Otherwise a part may stay, and the table is reported as [damaged](../tasks/repair.md#damaged-and-blocked-tables).",
      'None of a few [known races](../internals/failure-modes.md#known-races) occurs.',
    ],
    weakenedBy: ['noMetadata', 'retention', 'stateOnDisk', 'noFsync', 'stateExpires'],
  },
  {
    id: 'G4',
    title: "Other writers' data is deleted only on request",
    promise:
      'An overwrite deletes only the files that its commit has listed, and only if they are unchanged. An append replaces only files of the same name.',
    assumptions: ['A changed file has a new ETag or, if another daemon resumes the commit, a new date.'],
    weakenedBy: [
      'noPresign',
      'noExpiry',
      'disk',
      'conditionalPut',
      'conditionalComplete',
      'conditionalOverwrite',
      'conditionalDelete',
      'stateLacksConditions',
      'splitClocks',
    ],
  },
  {
    id: 'G5',
    title: 'Spark sees a whole job or none of it',
    promise:
      'By default, a Spark query gets all files of each job, or none of them. So does a [consistent read](../tasks/reading.md) from Python, Node or the CLI.',
    assumptions: [
      'Spark has the jar. Other engines see a plain listing, in which the files appear one by one.',
      "The daemon corrects the scan. Otherwise, as with a Hive SerDe or without a daemon, a dead job's mixture is an error if the job state can be read, but a running commit can be seen in part. Streams, RDDs and [a few other reads](../tasks/reading.md#spark) are not checked.",
      'A read by table name sees a new partition only after Spark has added it to the catalog.',
      'Each job uses new file names, and the read is within [the limits](../tasks/reading.md#limits).',
    ],
    weakenedBy: ['otherStaging'],
  },
  {
    id: 'G6',
    title: 'Conflicting commits run one after the other',
    promise:
      'If two commits [conflict](commits.md#which-commits-wait), the second changes nothing until the first has ended.',
    assumptions: ['Both jobs commit through Commitbridge.'],
    weakenedBy: ['noPresign', 'noExpiry', 'disk', 'otherStaging'],
  },
  {
    id: 'G7',
    title: 'An interrupted commit is repaired',
    promise:
      'The next job on the table [repairs](../tasks/repair.md) a dead commit, or a shared daemon does so within five minutes.',
    assumptions: [
      "That job or daemon may write to the dead job's destination.",
      'The store allows the repair. Otherwise the table is reported as [blocked](../tasks/repair.md#damaged-and-blocked-tables).',
    ],
    weakenedBy: [
      'noRecovery',
      'lateRecovery',
      'noMetadata',
      'retention',
      'stateOnDisk',
      'noFsync',
      'stateExpires',
      'otherStaging',
    ],
  },
  {
    id: 'G8',
    title: 'A rerun with an idempotency key publishes once',
    promise:
      'For 30 days, further runs with that key and destination change nothing. They fail if a directory of the first run has lost all its data, ' +
      'or if their own Spark application has deleted data in one. ' +
      'A run [publishes again](keys.md#if-the-application-deletes-data-itself) only if its own session has deleted that data or it creates the table, and only into empty directories.',
    assumptions: [
      'Each run of a key has the same rows, and no other program has deleted them. A key does not compare data.',
      'The runs are within [the limits of a key](keys.md#what-is-not-covered).',
    ],
    weakenedBy: ['stateOnDisk', 'noFsync', 'stateExpires', 'otherStaging'],
  },
  {
    id: 'G9',
    title: 'A rewrite loses no update',
    promise:
      "An overwrite never deletes another job's rows that its input has missed. It [fails and changes nothing](commits.md#lost-updates). A compaction can keep the appended files instead.",
    assumptions: [
      'In Spark, one session scans the directory, and overwrites it in the same query or through a temporary path, a staging table, a checkpoint or an RDD. Collected rows count if they keep their columns. [Some reads](spark.md#overwrites-of-their-own-input) are not checked.',
      'In Python, the program [reads through `job.filesystem`, `commitbridge.files` or a lazy Polars scan](../../clients/python/README.md#reads-without-the-job).',
    ],
    weakenedBy: ['otherStaging'],
  },
];
