// The settings and commands that messages recommend, and the form in which another process receives them.
import { joined, type Message, type Part } from './message.js';

function named(setting: string, text: string): Message {
  return { parts: [{ text, setting }] };
}

/** The daemon's words for each setting. The names are part of the protocol (see proto/README.md). */
export const settings = {
  conflictMode: named('conflictMode', 'options.conflict_mode (in Hadoop commitbridge.conflict-mode)'),
  replacePartitions: named(
    'replacePartitions',
    'options.replace_partitions (in Spark commitbridge.replace-partitions)',
  ),
  publishManifest: named(
    'publishManifest',
    'options.publish_manifest (in Hadoop commitbridge.publish-manifest)',
  ),
  skipSuccessMarker: named(
    'skipSuccessMarker',
    'options.skip_success_marker (in Hadoop mapreduce.fileoutputcommitter.marksuccessfuljobs=false)',
  ),
  tokenFile: named('tokenFile', 'commitbridge.auth.token-file'),
  root: named('root', 'roots[].uri'),
  staging: named(
    'staging',
    'roots[].staging (without a configuration file, --staging or commitbridge.daemon.staging)',
  ),
} as const;

/** A key in a store's configuration, such as `proxy.url`. Most adapters do not know their store's name. */
export function storeKey(key: string, store = 'NAME'): Message {
  return named(`store.${key}`, `stores.${store}.${key}`);
}

/** A remark for users of the jar. The other entry points leave it out. */
function remark(text: string): Message {
  return named('hadoop', text);
}

export const inHadoop = {
  jobToken: remark(' (job.tokens; in Hadoop commitbridge.job.token)'),
  dataPlane: remark(' (in Hadoop commitbridge.data-plane=auto)'),
  parallelism: remark(' (in Hadoop commitbridge.upload.parallelism)'),
  uniqueNames: remark(' (in Hadoop commitbridge.unique-filenames)'),
  fileName: remark(' (in Spark commitbridge.file-name)'),
  oneFile: remark(
    '. In Spark, call coalesce(1) or repartition(1) before the write, and do not use partitionBy',
  ),
  overwriteGuard: remark(' (in Spark commitbridge.spark.guard-overwrites)'),
  overwriteModes: remark(
    '. In Spark, set partitionOverwriteMode to dynamic, or to static if you mean to empty them',
  ),
  driverRecords: remark(' (in Hadoop commitbridge.task-records=driver)'),
  clientRecords: remark(' (in Hadoop commitbridge.task-records=client)'),
  inlineLimit: remark(' (in Hadoop also commitbridge.inline-limit)'),
  daemonRoots: remark(' (in Hadoop commitbridge.daemon.roots)'),
} as const;

/** A command line, in backquotes. */
export function runnable(command: string): Message {
  return joined(['`', { parts: [{ text: command, command }] }, '`']);
}

/**
 * Lists the settings and commands of a message for a client, which finds each in the message by its text.
 * If the plain text before one has the same words, as a file's name may, the list includes that plain text.
 * The client then skips it.
 */
export function adviceOf({ parts }: Message): Part[] {
  const advice: Part[] = [];
  let plain = '';
  for (const part of parts) {
    if (part.setting === undefined && part.command === undefined) {
      plain += part.text;
      continue;
    }
    if ((plain + part.text).indexOf(part.text) < plain.length) advice.push({ text: plain });
    advice.push(part);
    plain = '';
  }
  return advice;
}

/** Restores the parts of a message that another process has sent with the result of {@link adviceOf}. */
export function messageWith(text: string, advice: readonly Part[]): Message {
  const parts: Part[] = [];
  let rest = text;
  for (const part of advice) {
    const at = rest.indexOf(part.text);
    if (at < 0) continue;
    parts.push({ text: rest.slice(0, at) }, part);
    rest = rest.slice(at + part.text.length);
  }
  return { parts: [...parts, { text: rest }] };
}

/** Follows each mention of `capabilities.presign: false`. */
export const presignPrice =
  "Without signed URLs, a stalled daemon can delete or replace a later job's file of the same name (docs/reference/guarantees.md)";
