import { AZURE_CAPABILITIES } from '../../src/adapters/azure/azure-options.js';
import { objectStoreSuite } from '../conformance/object-store.suite.js';
import { putByFetch } from '../conformance/put-by-fetch.js';
import { adapterAt, container } from '../support/azure/account.js';
import { startAzurite } from '../support/azure/azurite.js';
import { HierarchicalDouble } from '../support/azure/hierarchical-double.js';
import { freePort } from '../support/servers/index.js';

const none = 'the engine deletes one by one';
const late = { sometimes: 'a Complete that has seen the marker goes on: a rollback waits for it' };
const ofAzure = {
  'deleteMany: removes what it names and nothing else': none,
  'deleteMany: absent ones count as removed': none,
  'deleteMany: takes none and a thousand': none,
  'deleteMany: takes keys as they are': none,
  'abort: against a Complete at the same time, an object that is not there after it never comes': late,
  'abort: against a Complete at the same time, aborted means that there is no object': late,
};

objectStoreSuite({
  name: 'azure adapter on Azurite',
  capabilities: AZURE_CAPABILITIES,
  knownGaps: {
    ...ofAzure,
    'list: keys ascend by the bytes of their UTF-8': 'by UTF-16',
    'key: back\\slash': 'it becomes a slash: a job is refused such a name',
  },
  async start() {
    const azurite = await startAzurite();
    const stranger = adapterAt(azurite.endpoint, { accountKey: 'd3Jvbmc=' });
    return {
      ...{ store: adapterAt(azurite.endpoint), bucket: container, putSigned: putByFetch },
      // Keys have no ids.
      refused: { wrongSecret: stranger, unknownKey: stranger },
      unreachable: adapterAt(`http://127.0.0.1:${await freePort()}`),
      stop: () => azurite.stop(),
    };
  },
});

objectStoreSuite({
  name: 'azure adapter on a double with a hierarchical namespace',
  capabilities: AZURE_CAPABILITIES,
  knownGaps: {
    ...ofAzure,
    'list: keys ascend by the bytes of their UTF-8': 'the slash sorts first',
    'delete: leaves open uploads of the key alone': 'uncommitted blocks go with their blob',
    'list: a key may be the folder of another': 'a name is a file or a directory',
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
