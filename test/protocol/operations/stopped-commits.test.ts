import { afterEach, expect, it } from 'vitest';
import { JobWatch } from '../../../src/app/operator/job-watch.js';
import { classifyJob } from '../../../src/page/job-category.js';
import { CrashedTable } from '../../support/memory-daemon/crashed-table.js';
import { bucket, closeAllDaemons } from '../../support/memory-daemon/index.js';
import { append, replace } from '../../support/memory-daemon/shared-table.js';

afterEach(closeAllDaemons);

const shownUri = `s3://${bucket}/t`;

/** Returns a table whose next job dies 26 s before the operator looks, which is too soon for a repair. */
async function tableWith(...files: string[]): Promise<CrashedTable> {
  const table = await new CrashedTable().start();
  table.aheadMs = -26_000;
  await table.put(...files);
  return table;
}

async function card({ daemon }: CrashedTable, watch = new JobWatch(daemon.app.context)): Promise<string> {
  await watch.look();
  const [job] = watch.seen().flatMap(({ jobs }) => jobs);
  const { standing, why } = classifyJob(job ?? expect.unreachable(), Date.now(), 3_600_000);
  return `${standing}: ${why}`;
}

it('`jobs show`, `jobs list` and the status page report a commit that has died while it published', async () => {
  const table = await tableWith('p=0/old', 'p=1/old');
  await table.crash(['p=0/a', 'p=1/a'], replace);
  const { admin, context } = table.daemon.app;
  const shown = await admin.show('dead', true);
  expect(shown.progress).toMatch(/^stopped while publishing files, 1 of 2; no heartbeat for \d+s$/);
  expect(shown.halfPublished).toEqual([`${shownUri}/p=0`]);
  expect(await admin.list()).toMatchObject([{ state: 'publishing', isStopped: true }]);

  const watch = new JobWatch(context);
  expect(await card(table, watch)).toMatch(
    /^stuck: .* heartbeat for \d+s\. .* part of the job in \S+\/p=0; none of its changes in p=1\.$/,
  );
  table.daemon.faults.watch();
  expect(await card(table, watch)).toContain('/p=0');
  expect(table.daemon.faults.calls.filter(({ op }) => op !== 'list')).toEqual([]);
});

it('the table is half published if one partition is complete and another is not begun', async () => {
  const table = await tableWith();
  await table.crash(['p=0/a', 'p=1/a'], append);
  expect((await table.daemon.app.admin.show('dead', true)).halfPublished).toEqual([shownUri]);
});

it('a directory is half published until its replaced files are deleted', async () => {
  const table = await tableWith('p=1/old');
  await table.crash(['p=0/a', 'p=1/a'], replace, 'p=1/old');
  const { progress, halfPublished } = await table.daemon.app.admin.show('dead', true);
  expect(progress).toContain('stopped while deleting replaced files, 0 of 1');
  expect(halfPublished).toEqual([`${shownUri}/p=1`]);
});

it('an append that has died after its last file is not said to delete or to be half published', async () => {
  const table = await tableWith('old');
  await table.crash(['a', 'b'], append, '_SUCCESS');
  expect((await table.daemon.app.admin.show('dead', true)).halfPublished).toEqual([]);
  expect(await card(table)).toMatch(/^stuck: .* All of the job’s files are visible, and it replaces none\.$/);
});

it('a commit whose heartbeat is not overdue has not stopped', async () => {
  const table = await tableWith();
  table.aheadMs = 3_600_000;
  await table.crash(['a', 'b'], append);
  const shown = await table.daemon.app.admin.show('dead', true);
  expect(shown).toMatchObject({
    progress: 'publishing files, 1 of 2',
    lastHeartbeatAt: expect.any(String) as string,
  });
  expect(await card(table)).toMatch(/^committing: /);
});
