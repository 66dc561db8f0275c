import { afterEach, expect, it } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { bucket, closeAllDaemons, expectError, smallParts } from '../../support/memory-daemon/index.js';
import { append, replace, SharedTable } from '../../support/memory-daemon/shared-table.js';

afterEach(closeAllDaemons);

/** SeaweedFS responds to a HEAD of the directory `x/`, and with 412 to a conditional write of the file `x`. */
async function tableWith(names: readonly string[], seekableListing: boolean): Promise<SharedTable> {
  const memory = new MemoryObjectStore({
    buckets: [bucket],
    capabilities: { ...smallParts, seekableListing },
  });
  for (const name of ['x/', ...names]) await memory.put({ bucket, key: `t/${name}` }, new Uint8Array(), {});
  return new SharedTable(memory, `s3a://${bucket}/t`);
}

it.each([
  ['an overwrite that would empty the directory', replace, ['x/old']],
  ['an append that could not be rolled back', append, ['a']],
])('a store with real directories: %s is refused before its decision', async (_, mode, old) => {
  const { job } = await (await tableWith(old, false)).job(['a', 'x'], mode);
  await expectError(job.commit(), 'DESTINATION_EXISTS', /t\/x, so no file .* it is a directory/);
  expect(job.fact('decision.json')).toMatchObject({ decision: 'abort' });
});

it('a store with real directories: any other job is rolled back, and the error names the cause', async () => {
  const table = await tableWith(['x/old'], false);
  const { daemon, job } = await table.job(['a', 'x'], append);
  daemon.faults.watch(({ op, key }) =>
    op === 'complete' && key === 't/x' ? { fail: 'before', kind: 'precondition-failed' } : undefined,
  );
  await expectError(job.commit(), 'DESTINATION_EXISTS', /rolled back: .*a directory of that name/);
  expect(table.names()).toEqual(['x/', 'x/old']);
});

it('S3: an overwrite replaces a directory with a file', async () => {
  const table = await tableWith(['x/old'], true);
  await (await table.job(['x'], replace)).job.commit();
  expect(table.names()).toEqual(['x']);
});
