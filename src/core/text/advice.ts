// The settings and commands that messages recommend. Each entry point has its own names for them, so an error reports
// them as data next to its message.
import { jobCommandSyntax } from './job-command.js';

/** A piece of a message that stands for a setting, or that is a command line. */
export type Advice =
  | { readonly text: string; readonly setting: string }
  | { readonly text: string; readonly setting?: undefined; readonly command: string };

/**
 * The words for each setting in the daemon's messages. The keys are part of the protocol, and proto/README.md lists them.
 * A store's keys need no entry, because messages name them by their path, such as `stores.NAME.region`.
 */
export const settings = {
  conflictMode: 'options.conflict_mode (in Hadoop commitbridge.conflict-mode)',
  publishManifest: 'options.publish_manifest (in Hadoop commitbridge.publish-manifest)',
  skipSuccessMarker:
    'options.skip_success_marker (in Hadoop mapreduce.fileoutputcommitter.marksuccessfuljobs=false)',
  tokenFile: 'commitbridge.auth.token-file',
  root: 'roots[].uri',
  staging: 'roots[].staging (without a configuration file, --staging or commitbridge.daemon.staging)',
} as const;

/** Remarks on keys that only the jar has. They count as the setting `hadoop`, which other entry points leave out. */
export const inHadoop = {
  jobToken: ' (job.tokens; in Hadoop commitbridge.job.token)',
  dataPlane: ' (in Hadoop commitbridge.data-plane=auto)',
  parallelism: ' (in Hadoop commitbridge.upload.parallelism)',
  uniqueNames: ' (in Hadoop commitbridge.unique-filenames)',
} as const;

const settingOfText: ReadonlyMap<string, string> = new Map([
  ...Object.entries(settings).map(([setting, text]) => [text, setting] as const),
  ...Object.values(inHadoop).map((text) => [text, 'hadoop'] as const),
]);

/** The first level of keys in `stores.NAME`. A file such as `all stores.2026.csv` must not pass for one. */
const storeKeys =
  'acl|caFile|capabilities|client|cname|credentials|encryption|endpoint|fsync|internal|maxConnections|pathStyle|' +
  'proxy|region|requesterPays|signature|storageClass|type|userProject';

const mention = new RegExp(
  [
    `(?<=\`)(?<command>${jobCommandSyntax.source})(?=\`)`,
    String.raw`(?<=[ (])stores\.[\w*-]+(?<storeKey>\.(?:${storeKeys})\b(?:\.[a-z]\w*)*)`,
    ...Array.from(settingOfText.keys(), (text) => text.replace(/[.()[\]]/g, '\\$&')),
  ].join('|'),
  'g',
);

/**
 * Lists the advice of a message, in its order. It reads the finished message, because messages quote one another, and
 * some come back from a job's stored state.
 */
export function adviceIn(message: string): Advice[] {
  return Array.from(message.matchAll(mention), ([text, command, storeKey = '']) =>
    command === undefined
      ? { text, setting: settingOfText.get(text) ?? `store${storeKey}` }
      : { text, command },
  );
}

/** Returns an entry point's own words for a setting, or `undefined` to keep the daemon's. */
export type Wording = (setting: string) => string | undefined;

/** @param advice from the error's details, if another process has written the message. */
export function reword(message: string, wording: Wording, advice = adviceIn(message)): string {
  let [done, rest] = ['', message];
  for (const { text, setting } of advice) {
    const at = rest.indexOf(text);
    if (at < 0) continue;
    done += rest.slice(0, at) + ((setting && wording(setting)) ?? text);
    rest = rest.slice(at + text.length);
  }
  return done + rest;
}
