import { AZURE_CAPABILITIES } from '../../src/adapters/azure/azure-options.js';
import { objectStoreSuite } from '../conformance/object-store.suite.js';
import { putByFetch } from '../conformance/put-by-fetch.js';
import { adapterAt, container } from '../support/azure/account.js';
import { startAzurite } from '../support/azure/azurite.js';
import { HierarchicalDouble } from '../support/azure/hierarchical-double.js';
import { freePort } from '../support/servers/index.js';

const none = 'the adapter has no batch delete, so the engine deletes objects one by one';
const late = {
  sometimes: 'a Complete that has passed its marker check continues, and a rollback waits for it',
};
const ofAzure = {
  'deleteMany: removes the given keys and no others': none,
  'deleteMany: does not report missing keys as failed': none,
  'deleteMany: accepts an empty list and a list of 1,000 keys': none,
  'deleteMany: handles keys with special characters': none,
  'abort: in a race with a Complete, no object appears after the abort has returned': late,
  'abort: in a race with a Complete, a result of aborted means that there is no object': late,
};

objectStoreSuite({
  name: 'azure adapter on Azurite',
  capabilities: AZURE_CAPABILITIES,
  knownGaps: {
    ...ofAzure,
    'list: keys ascend in UTF-8 byte order': 'sorts by UTF-16',
    'key: back\\slash': 'stores a slash instead, so jobs may not use such a name',
  },
  async start() {
    const azurite = await startAzurite();
    const stranger = adapterAt(azurite.endpoint, { accountKey: 'd3Jvbmc=' });
    return {
      store: adapterAt(azurite.endpoint),
      bucket: container,
      putSigned: putByFetch,
      // An Azure account key has no ID, so both cases use the same wrong key.
      refused: { wrongSecret: stranger, unknownKey: stranger },
      unreachable: adapterAt(`http://127.0.0.1:${await freePort()}`),
      stop: () => azurite.stop(),
    };
  },
});

objectStoreSuite({
  name: 'azure adapter on a fake server with a hierarchical namespace',
  capabilities: AZURE_CAPABILITIES,
  knownGaps: {
    ...ofAzure,
    'list: keys ascend in UTF-8 byte order': 'the slash sorts first',
    'delete: leaves open uploads of the key alone': 'deleting a blob also deletes its uncommitted blocks',
    'list: a key may also be the parent directory of another key': 'a name is a file or a directory',
  },
  async start() {
    const double = await HierarchicalDouble.start();
    return {
      store: adapterAt(double.endpoint),
      bucket: container,
      putSigned: putByFetch,
      stop: () => double.stop(),
    };
  },
});
