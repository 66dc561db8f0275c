// The command line's names for the settings that errors recommend.
import type { Wording } from '../core/text/message.js';

const ofJob: Readonly<Record<string, string>> = {
  conflictMode: '--mode',
  replacePartitions: '--partition',
  publishManifest: '--manifest',
  skipSuccessMarker: '--no-success-marker',
  tokenFile: 'COMMITBRIDGE_AUTH_TOKEN_FILE',
  hadoop: '',
};

const ofPlace: Readonly<Record<string, string>> = {
  root: 'the destination',
  staging: '--staging',
  'store.endpoint': '--endpoint-url',
  'store.credentials': 'your credentials',
};

/** For a command that uses a daemon or a configuration file, whose keys keep their names. */
export const withConfiguration: Wording = (setting) => ofJob[setting];

export const withoutConfiguration: Wording = (setting) =>
  ofJob[setting] ?? ofPlace[setting] ?? `stores.main.${setting.slice('store.'.length)} (with --set)`;
