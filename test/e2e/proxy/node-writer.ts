import { messageOf } from '../../../src/client/errors.js';
import { runJob } from '../../../src/index.js';
import type { Writer } from './two-daemons.js';

export const nodeWriter: Writer = {
  files: 1,
  write: (daemon, table) =>
    runJob(`s3://lake/${table}`, { daemon }, (job) => job.writeFile('data', Buffer.alloc(2_000_000))).then(
      () => '',
      messageOf,
    ),
};
