import { FILE_CAPABILITIES } from '../../src/adapters/file/file-options.js';
import { objectStoreSuite } from '../conformance/object-store.suite.js';
import { putByFetch } from '../conformance/put-by-fetch.js';
import { adapterAt, bucket, newDirectory, removeDirectory } from './adapter-at.js';

objectStoreSuite({
  name: 'file adapter',
  capabilities: FILE_CAPABILITIES,
  knownGaps: {
    'list: a key may be the folder of another': 'a name is a file or a directory',
    'key: a//b': 'no path, and no key of a job',
    'key: segment-ssssssssssssssssssssss': 'names have 255 bytes: a job is refused a longer one',
  },
  start() {
    const top = newDirectory();
    const stop = () => Promise.resolve(top).then(removeDirectory);
    return Promise.resolve({ store: adapterAt(top), bucket, putSigned: putByFetch, stop });
  },
});
