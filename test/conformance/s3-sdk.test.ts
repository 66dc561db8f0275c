import { S3Double } from '../support/s3-double/index.js';
import { awsGaps } from './aws-gaps.js';
import { objectStoreSuite } from './object-store.suite.js';
import { s3Target } from './s3-target.js';

objectStoreSuite(
  s3Target({
    name: 'AWS SDK adapter on a fake server, for a Requester Pays bucket in another region',
    client: 'sdk',
    knownGaps: awsGaps,
    options: { requesterPays: true },
    launch: () => S3Double.start({ buckets: ['conformance'], oddities: ['requester-pays', 'elsewhere'] }),
  }),
);
