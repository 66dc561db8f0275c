import { expect, it } from 'vitest';
import { bucket } from '../../support/memory-daemon/index.js';
import { Refusal } from '../../support/s3-double/index.js';
import { S3Scene, startDouble, written } from '../s3-scene.js';

/** Leaves an append with two of its three files visible. They are uploads, so that the rollback need not wait. */
async function halfPublished(): Promise<S3Scene> {
  const scene = new S3Scene(await startDouble(), {}, { COMMITBRIDGE_LIMITS_COMPLETE_CONCURRENCY: '1' });
  const newJob = await scene.serve();
  const data = 'x'.repeat(20_000);
  const job = newJob({ token: 'half', destination: `s3a://${bucket}/t` });
  await written(job, { a: data, b: data, c: data });
  scene.double.options.before = ({ kind, key }) => {
    if ((kind === 'complete' && key === 't/c') || key.endsWith('/outcome.json'))
      if (kind !== 'get') throw new Refusal(403, 'AccessDenied');
  };
  await expect(job.commit()).rejects.toThrow(/denied/);
  scene.double.options.before = () => undefined;
  return scene;
}

const removedFiles = [`s3a://${bucket}/t/a`, `s3a://${bucket}/t/b`];

it.each(['repair', 'abort'])('`jobs %s` names the files that its rollback has removed', async (action) => {
  const { stdout } = await (await halfPublished()).run('jobs', action, 'half');
  expect(stdout).toMatch(/^state +rolled-back$/m);
  expect(/^removedFiles +(.*)$/m.exec(stdout)?.[1]).toBe(JSON.stringify(removedFiles));
  expect(stdout).not.toContain('ledgerSegments');
});

it('`jobs repair --json` has the removed files, and still has the counts of records', async () => {
  const { stdout } = await (await halfPublished()).run('jobs', 'repair', 'half', '--json');
  expect(JSON.parse(stdout)).toMatchObject({ removedFiles, ledgerSegments: expect.any(Number) });
});
