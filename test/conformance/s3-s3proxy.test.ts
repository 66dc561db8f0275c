import { ownBehaviour } from '../support/aws-rules/index.js';
import { startS3Proxy } from '../support/servers/s3proxy.js';
import type { KnownGaps } from './conformance-target.js';
import { objectStoreSuite } from './object-store.suite.js';
import { s3Target } from './s3-target.js';

/** Seen with s3proxy 4.1.0, filesystem-nio2. */
const knownGaps: KnownGaps = {
  'uploadPart: no-such-upload after the abort': 'accepts parts for an upload that has ended',
  'uploadPart: no-such-upload after the Complete': 'accepts parts for an upload that has ended',
  'presignPart: 404 after the upload was aborted': 'accepts parts for an upload that has ended',
  'complete: parts listed out of order are invalid-parts':
    'accepts them, and joins them in the order of their numbers',
  'complete: a part listed twice is invalid-parts': 'accepts the request and uses the part once',
  'complete: at least one of several concurrent Completes succeeds, and the object is correct': {
    sometimes: 'gives the losing requests arbitrary errors, such as 400',
  },
  'abort: in a race with a Complete, no object appears after the abort has returned': {
    sometimes: 'responds to the abort while the Complete is still in progress, so the object appears later',
  },
  'abort: in a race with a Complete, a result of aborted means that there is no object': {
    sometimes: 'both requests succeed, and the object exists',
  },
  'listParts: paging returns every part exactly once': 'ignores max-parts and responds to a marker with 501',
  'listParts: no-such-upload once the upload has ended': 'responds with an empty list',
  'put ifMatch: exactly one of 8 concurrent requests succeeds': {
    sometimes: 'the If-Match check of a PUT is not atomic',
  },
  'list: keys ascend in UTF-8 byte order': "sorts by UTF-16, as Java's strings do",
  'list: a key may also be the parent directory of another key': 'keys are paths of a file system: 500',
  'key: a//b': 'keys are paths of a file system: becomes a/b',
  'key: segment-ssssssssssssssssssssss':
    'keys are paths of a file system: 500 over 255 bytes between slashes',
};

objectStoreSuite(
  s3Target({ name: 's3 adapter on s3proxy', knownGaps, launch: () => startS3Proxy({ aws: ownBehaviour }) }),
);
