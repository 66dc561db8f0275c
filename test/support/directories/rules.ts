import { expect, it } from 'vitest';
import { expectError, staging } from '../memory-daemon/index.js';
import { overwrite, replace, write, type Lake } from './lake.js';

/** The rules of docs/reference/stores.md#real-directories, which hold on every store with real directories. */
export function directoryRules(current: () => Lake): void {
  const rule = (title: string, test: (lake: Lake) => Promise<void>): void => it(title, () => test(current()));

  rule('Spark’s overwrite removes all old directories except those of a running job', async (lake) => {
    await lake.create(
      't/_spark_metadata/0',
      't/day=1/old',
      't/day=2/h=1/old',
      't/day=3/',
      't/plain/old',
      't/_temporary/0/',
    );
    await lake.commit('t', ['day=1/a'], overwrite);
    expect(lake.tree()).toEqual(['t/', 't/_temporary/', 't/_temporary/0/', 't/day=1/', 't/day=1/a']);
  });

  rule('an overwrite of one path removes that directory, and keeps its parent', async (lake) => {
    await lake.create('t/a=1/b=1/old');
    const conflictPaths = [`s3a://${lake.site.bucket}/t/a=1/b=1`];
    await lake.commit('t', [], { ...overwrite, conflictScope: 'CONFLICT_SCOPE_PATHS', conflictPaths });
    expect(lake.tree()).toEqual(['t/', 't/a=1/']);
  });

  for (const replaceHidden of [false, true]) {
    rule(
      `emptied named partitions go, unless they are kept (replace_hidden ${replaceHidden})`,
      async (lake) => {
        const named = {
          ...replace,
          replaceHidden,
          conflictScope: 'CONFLICT_SCOPE_NAMED_PARTITIONS',
        } as const;
        await lake.create('t/a=1/b=1/old', 't/a=2/b=1/old', 't/a=2/b=2/');
        await lake.commit('t', [], { ...named, replacePartitions: ['a=1/b=1'] });
        await lake.commit('t', [], { ...named, replacePartitions: ['a=2'], keepPartitionDirectories: true });
        expect(lake.tree()).toEqual(['t/', 't/a=2/', 't/a=2/b=1/', 't/a=2/b=2/']);
      },
    );
  }

  rule('a plain replace removes only empty partitions and the log of a stream', async (lake) => {
    await lake.create(
      't=1/_spark_metadata/',
      't=1/p=1/q=1/old',
      't=1/p=2/',
      't=1/p=3/_kept',
      't=1/plain/old',
    );
    await lake.commit('t=1', [], replace);
    expect(lake.tree()).toEqual(['t=1/', 't=1/p=3/', 't=1/p=3/_kept', 't=1/plain/']);
  });

  rule('a plain replace removes the subdirectories of a partition only together with it', async (lake) => {
    await lake.create('t/p=1/x/y/old', 't/p=2/x/', 't/p=3/x/', 't/p=3/_kept', 't/p=4/x/old');
    await lake.commit('t', ['p=4/a'], replace);
    expect(lake.tree()).toEqual(['t/', 't/p=3/', 't/p=3/_kept', 't/p=3/x/', 't/p=4/', 't/p=4/a', 't/p=4/x/']);
  });

  rule('an overwrite fails if a new file keeps _spark_metadata, and an operator can end it', async (lake) => {
    await lake.create('t/_spark_metadata/0');
    const job = await lake.prepare('t', ['a'], overwrite);
    await lake.dieBefore(job, 't/a');
    await lake.create('t/_spark_metadata/1');
    const { client, app } = lake.daemon;
    await expectError(job.through(client).commit(), 'STORE_ACCESS_DENIED', /_spark_metadata.*jobs repair/);
    expect((await app.admin.repair(job.token, 'by hand')).refused[0]).toContain('_spark_metadata');
    await lake.commit('t', ['b'], overwrite);
    expect(lake.tree()).toEqual(['t/', 't/b']);
  });

  rule('a partition is removed with the last file that a job removes from it', async (lake) => {
    await lake.create('t/p=1/q=1/old', 't/p=2/old', 't/p=2/kept');
    const job = await lake.prepare('t', []);
    await job.client.addRemovals({ job: job.ref, files: ['p=1/q=1/old', 'p=2/old'] });
    await job.commit();
    expect(lake.tree()).toEqual(['t/', 't/p=2/', 't/p=2/kept']);
  });

  rule('an abort removes the directories that the job created, and no others', async (lake) => {
    await lake.create('db/t/day=1/');
    for (const table of ['db/t', 'new/t']) {
      const job = await lake.prepare(table, ['day=1/a', 'day=2/h=1/a']);
      await (await write(job.attempt(1), ['failed/a'])).abort();
      await write(job.attempt(2), ['running/a']);
      await job.abort();
    }
    expect(lake.tree()).toEqual(['db/', 'db/t/', 'db/t/day=1/']);
  });

  rule('a task that ends on another daemon after its job removes the job’s directories', async (lake) => {
    const job = await lake.prepare('t', ['day=1/a']);
    const zombie = await write(job.through((await lake.newDaemon()).client).attempt(1), ['day=1/b']);
    await job.abort();
    await zombie.abort();
    expect(lake.tree()).toEqual([]);
  });

  rule('gc removes the directories of an abandoned job', async (lake) => {
    await lake.prepare('t', ['day=1/a']);
    await lake.gc();
    expect(lake.tree()).toEqual([]);
  });

  rule(
    'a rollback by another daemon removes the directories that the job created, and no others',
    async (lake) => {
      await lake.create('t/day=1/');
      await lake.dieBefore(
        await lake.prepare('t', ['day=1/a', 'plain/h=1/a', 'x/inline', 'z/inline']),
        't/z/inline',
      );
      expect(lake.tree()).toContain('t/x/inline');
      await lake.gc();
      expect(lake.tree()).toEqual(['t/', 't/day=1/']);
    },
  );

  rule('a losing task attempt keeps no directory alive', async (lake) => {
    await lake.create('t/day=1/old');
    const job = await lake.setUp('t', overwrite);
    await write(job.attempt(0), ['day=1/a', 'day=2/a']);
    await job.commit();
    expect(lake.tree()).toEqual(['t/']);
  });

  rule('neither an abort nor an overwrite loses the open uploads of another job', async (lake) => {
    await lake.create('t/day=1/old');
    const failed = await lake.prepare('t', ['day=2/a']);
    const other = await lake.prepare('t', ['day=1/a', 'day=2/a']);
    await failed.abort();
    await lake.commit('t', [], overwrite);
    await other.commit();
    expect(lake.tree()).toEqual(['t/', 't/day=1/', 't/day=1/a', 't/day=2/', 't/day=2/a']);
  });

  for (const [what, existing, name, options] of [
    ['an inline file in place of a directory', 't/inline/part-0', 'inline', overwrite],
    ['a success marker in place of a directory', 't/_SUCCESS/', 'inline', { skipSuccessMarker: false }],
    ['an append below a file', 't/report', 'report/deep/inline', {}],
    ['an upload below a file', 't/report', 'report/deep/a', {}],
    ['an upload in place of a directory', 't/report/part-0', 'report', overwrite],
  ] as const) {
    rule(`${what} is refused before anything changes, and the table stays free`, async (lake) => {
      await lake.create('t/a', existing);
      const before = lake.tree();
      await expectError(lake.commit('t', ['a', name], options), 'DESTINATION_EXISTS', /a directory/);
      expect([lake.tree(), await lake.read('t/a')]).toEqual([before, 'old']);
      await lake.commit('t', ['b'], overwrite);
      expect(lake.tree()).toEqual(['t/', 't/b']);
    });
  }

  rule('an overwrite replaces a file with a directory', async (lake) => {
    await lake.create('t/report');
    await lake.commit('t', ['report/deep/inline'], overwrite);
    expect(lake.tree()).toEqual(['t/', 't/report/', 't/report/deep/', 't/report/deep/inline']);
  });

  rule('ended jobs leave no directories of state, and gc removes older ones', async (lake) => {
    for (const name of ['a', 'b']) await lake.commit('t', [name], overwrite);
    await (await lake.prepare('u', ['a'])).abort();
    expect(lake.tree(`${staging}/.queue/job`)).toEqual([]);
    await lake.create(
      ...['.queue/x/', 'x/0/', 'y/0/tasks/m-1/', 'orders/2024/'].map((name) => `${staging}/${name}`),
    );
    await lake.daemon.idle();
    await lake.gc(-Infinity);
    const left = lake
      .tree(staging)
      .filter((name) => name.endsWith('/') && !/\.(uploads|metadata)\/$|\/~history\//.test(name));
    expect(left).toEqual([`${staging}/`, `${staging}/orders/`, `${staging}/orders/2024/`]);
  });

  for (const when of ['before', 'after'] as const) {
    rule(
      `retries leave the same directories if each request about one fails once ${when} its effect`,
      async (lake) => {
        await lake.create('t/_spark_metadata/0', 't/p=1/q=1/old');
        const [good, bad] = [
          await lake.prepare('t', ['p=2/inline'], replace),
          await lake.prepare('u', ['p=1/a', 'z']),
        ];
        await lake.dieBefore(bad, 'u/z');
        const { faults, client } = lake.daemon;
        const failed = new Set<string>();
        faults.watch(({ op, key }) => {
          const isAboutDirectory = op === 'listUploads' || /^[tu]\/(.*\/)?$|\/directories-/.test(key);
          if (!isAboutDirectory || failed.has(op + key)) return undefined;
          failed.add(op + key);
          return { fail: when };
        });
        const retried = async (call: () => Promise<unknown>): Promise<unknown> => {
          const { size } = failed;
          return call().catch((error: unknown) => {
            if (failed.size === size) throw error;
            return retried(call);
          });
        };
        await retried(() => bad.through(client).abort());
        await retried(() => good.through(client).commit());
        expect([...failed]).toEqual(expect.arrayContaining(['deleteu/p=1/', 'deletet/p=1/q=1/']));
        expect(lake.tree()).toEqual(['t/', 't/p=2/', 't/p=2/inline']);
      },
    );
  }

  rule('a job ends although the store refuses to remove its directories', async (lake) => {
    const job = await lake.prepare('t', ['a', 'b']);
    await lake.dieBefore(job, 't/b');
    const { faults, client, logs } = lake.daemon;
    faults.watch(({ op, key }) =>
      op === 'delete' && key === 't/' ? { fail: 'before', kind: 'access-denied' } : undefined,
    );
    await job.through(client).abort();
    expect(lake.tree()).toEqual(['t/']);
    expect(logs.map(({ message }) => message)).toContain(
      'could not clean up a directory that the job created',
    );
  });
}
