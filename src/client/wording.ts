// The Node library's names for the settings that errors recommend.
import type { Wording } from '../core/text/message.js';

const ofJob: Readonly<Record<string, string>> = {
  conflictMode: 'conflictMode',
  replacePartitions: 'replacePartitions',
  publishManifest: 'publishManifest',
  skipSuccessMarker: 'successMarker: false',
  tokenFile: 'COMMITBRIDGE_AUTH_TOKEN_FILE',
  hadoop: '',
};

/** The keys of roots and stores keep their names, because the daemon's operator must change them. */
export const withDaemon: Wording = (setting) => ofJob[setting];

export const withoutDaemon: Wording = (setting) =>
  ofJob[setting] ?? (setting === 'root' ? 'the destination' : `the option ${setting}`);
