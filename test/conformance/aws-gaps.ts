import type { KnownGaps } from './conformance-target.js';

const remembersUploads = 'responds with 204 to the abort of an upload that has ended';

/** The tests that AWS fails according to its recordings, and that the fake S3 server therefore fails too. */
export const awsGaps: KnownGaps = {
  'abort: returns aborted the first time and absent the second time': remembersUploads,
  'abort: returns absent after the Complete, and keeps the object': remembersUploads,
  'abort: in a race with a Complete, a result of aborted means that there is no object': {
    sometimes: remembersUploads,
  },
  'delete: leaves open uploads of the key alone': 'a delete outranks the uploads that began before it',
};
