import { ownBehaviour } from '../support/aws-rules/index.js';
import { startVersityGw } from '../support/servers/versitygw.js';
import type { KnownGaps } from './conformance-target.js';
import { objectStoreSuite } from './object-store.suite.js';
import { s3Target } from './s3-target.js';

/** Seen with versitygw 1.8.0, posix with its metadata in a sidecar directory. */
const knownGaps: KnownGaps = {
  'complete: replaces an existing object and its metadata':
    'keeps metadata of the old object that the upload has no value for',
  'abort: in a race with a Complete, no object appears after the abort has returned': {
    sometimes: 'responds to the abort while the Complete is still in progress, so the object appears later',
  },
  'abort: in a race with a Complete, a result of aborted means that there is no object': {
    sometimes: 'both requests succeed, and the object exists',
  },
  'listUploads: paging returns all uploads of a single key': 'responds with 400 to an upload ID marker',
  'list: a key may also be the parent directory of another key': 'keys are paths of a file system: 409',
  'key: a//b': 'keys are paths of a file system: becomes a/b',
  'key: segment-ssssssssssssssssssssss':
    'keys are paths of a file system: 500 over 255 bytes between slashes',
  'errors: access-denied with an unknown key id': 'responds with 404 to every request, including HEAD',
};

/** The server ignores the ETags in DeleteObjects. */
const capabilities = { conditionalDeleteMany: false };

for (const client of ['fast', 'sdk'] as const) {
  const name = `s3 adapter on versitygw, client ${client}`;
  objectStoreSuite(
    s3Target({ name, client, capabilities, knownGaps, launch: () => startVersityGw({ aws: ownBehaviour }) }),
  );
}
