import { S3Double, type Oddity } from '../support/s3-double/index.js';
import type { S3StoreOptions } from '../../src/adapters/s3/s3-options.js';
import type { StoreCapabilities } from '../../src/ports/object-store.js';
import { awsGaps } from './aws-gaps.js';
import type { KnownGaps } from './conformance-target.js';
import { objectStoreSuite } from './object-store.suite.js';
import { s3Target } from './s3-target.js';

/**
 * Quirks of stores that tests cannot run against, each with the capabilities and options that the adapter needs for it.
 */
const rows: readonly (readonly [Oddity | 'none', Partial<StoreCapabilities>, Partial<S3StoreOptions>?])[] = [
  ['none', {}],
  ['ignores-if-match-on-delete', { conditionalDelete: false }],
  ['equal-parts', { equalParts: true }],
  ['object-lock', { partsNeedMd5: true }],
  ['archives', {}],
  ['wants-acl', {}, { acl: 'bucket-owner-full-control' }],
  ['elsewhere', {}],
  ['requester-pays', {}, { requesterPays: true }],
];

/**
 * With these quirks, the first conditional Complete of each upload gets a 409. The adapter leaves that to its caller.
 */
const conflicting: readonly Oddity[] = ['conflicts-once', 'gives-up-at-conflicts'];
const conflicts: KnownGaps = {
  ...awsGaps,
  'conditional complete: succeeds if the key does not exist': 'responds with 409',
  'conditional complete: precondition-failed if the key exists, and the upload stays open':
    'responds with 409',
  'conditional complete: exactly one of 8 concurrent requests succeeds': 'responds with 409 to all of them',
};

for (const oddity of conflicting) {
  objectStoreSuite(
    s3Target({
      name: `s3 adapter on a fake server, quirk: ${oddity}`,
      knownGaps: conflicts,
      launch: () => S3Double.start({ buckets: ['conformance'], oddities: [oddity] }),
    }),
  );
}

for (const [oddity, capabilities, options = {}] of rows) {
  objectStoreSuite(
    s3Target({
      name: `s3 adapter on a fake server, quirk: ${oddity}`,
      capabilities,
      options,
      knownGaps: awsGaps,
      launch: () => S3Double.start({ buckets: ['conformance'], oddities: oddity === 'none' ? [] : [oddity] }),
    }),
  );
}
