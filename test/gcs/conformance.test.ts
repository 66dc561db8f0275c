import { GcsObjectStore } from '../../src/adapters/gcs/gcs-object-store.js';
import { GCS_CAPABILITIES } from '../../src/adapters/gcs/gcs-options.js';
import { SystemClock } from '../../src/adapters/system/clock.js';
import { objectStoreSuite } from '../conformance/object-store.suite.js';
import { putByFetch } from '../conformance/put-by-fetch.js';
import { GcsDouble } from '../support/gcs-double/gcs-double.js';
import { freePort } from '../support/servers/index.js';

const none = 'the double has no deletion of many: the engine deletes one by one then';

objectStoreSuite({
  name: 'gcs adapter on a double',
  capabilities: GCS_CAPABILITIES,
  knownGaps: {
    'presignPart: 403 when the time is over': 'a 400 with ExpiredToken, after which clients sign again too',
    'deleteMany: removes what it names and nothing else': none,
    'deleteMany: absent ones count as removed': none,
    'deleteMany: takes none and a thousand': none,
    'deleteMany: takes keys as they are': none,
  },
  async start() {
    const double = await GcsDouble.start();
    const storeOf = (key = {}, endpoint = double.endpoint) =>
      new GcsObjectStore(
        { endpoint, credentials: { ...double.options.credentials, ...key } },
        new SystemClock(),
      );
    return {
      store: storeOf(),
      bucket: 'lake',
      putSigned: putByFetch,
      refused: {
        wrongSecret: storeOf({ secretAccessKey: 'wrong' }),
        unknownKey: storeOf({ accessKeyId: 'NOBODY' }),
      },
      unreachable: storeOf({}, `http://127.0.0.1:${await freePort()}`),
      stop: () => double.stop(),
    };
  },
});
