import { startCeph } from '../support/servers/ceph.js';
import { serverSuite } from './server-suite.js';

serverSuite({
  name: 'Ceph',
  launch: startCeph,
  staging: 'bucket',
  conformance: {
    capabilities: { conditionalOverwrite: false, conditionalComplete: false, conditionalDelete: false },
    knownGaps: {
      'complete: parts that the request omits are dropped': 'refuses the Complete with InvalidPart',
      'complete: parts listed out of order are invalid-parts': 'accepts the request',
      'complete: a part listed twice is invalid-parts': 'accepts the request',
      'complete: at least one of several concurrent Completes succeeds, and the object is correct': {
        sometimes: 'responds with 500 while another Complete of the upload is in progress',
      },
      'abort: in a race with a Complete, no object appears after the abort has returned': {
        sometimes: 'responds to the abort while the Complete is still in progress',
      },
      'abort: in a race with a Complete, a result of aborted means that there is no object': {
        sometimes: 'both requests succeed, and the object exists',
      },
    },
  },
});
