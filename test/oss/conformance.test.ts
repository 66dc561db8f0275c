import type { OssStoreOptions } from '../../src/adapters/oss/oss-options.js';
import type { KnownGaps } from '../conformance/conformance-target.js';
import { ossTarget } from '../conformance/oss-target.js';
import { objectStoreSuite } from '../conformance/object-store.suite.js';
import { loopback, OssDouble, putSigned } from '../support/oss-double/index.js';

const bucket = 'conformance';
const domain = 'data.example.com';

interface Addressing {
  readonly options: (double: OssDouble) => Pick<OssStoreOptions, 'addressing' | 'endpoint'>;
  readonly knownGaps?: KnownGaps;
}

const ofAnotherBucket =
  'a CNAME maps to one bucket, so a request that is signed for another bucket is denied';

/** The fake server accepts all three styles. Real OSS accepts only the first two, so path style is for tests only. */
const addressings: Readonly<Record<string, Addressing>> = {
  'virtual host': {
    options: (double) => ({ addressing: 'virtual-host', endpoint: double.endpointAt() }),
  },
  cname: {
    options: (double) => ({ addressing: 'cname', endpoint: double.endpointAt(domain) }),
    knownGaps: {
      'errors: no-such-bucket if the bucket does not exist': ofAnotherBucket,
      'errors: HEAD in a missing bucket finds nothing': ofAnotherBucket,
    },
  },
  'path style': {
    options: (double) => ({ addressing: 'path', endpoint: double.endpoint }),
  },
};

const senders = [
  ['fast', 'v4'],
  ['fast', 'v1'],
  ['sdk', 'v4'],
  ['sdk', 'v1'],
] as const;

for (const [name, { options, knownGaps = {} }] of Object.entries(addressings)) {
  // ali-oss refuses to sign a V1 URL for an IP address, which the path style uses here.
  for (const [client, signature] of name === 'path style' ? senders.slice(0, -1) : senders) {
    objectStoreSuite(
      ossTarget({
        name: `fake OSS server, ${name}, signature ${signature}, client ${client}`,
        client,
        knownGaps,
        putSigned,
        launch: async () => {
          const double = await OssDouble.start({
            buckets: [bucket],
            cnames: { [domain]: bucket },
            signatureVersions: [signature],
            pathStyle: name === 'path style' ? 'allowed' : 'refused',
          });
          return {
            bucket,
            options: {
              region: double.region,
              ...options(double),
              signature,
              lookup: loopback,
              credentials: { kind: 'static', ...double.accessKey },
            },
            stop: () => double.stop(),
          };
        },
      }),
    );
  }
}
