import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { byDepth } from '../../../scripts/lib/depth.mjs';
import { HierarchicalDouble } from '../../support/azure/hierarchical-double.js';
import { uploaded } from './bindings.js';
import { generate } from './differential/generate.js';
import { generatedPrograms, programNumbers } from './differential/generated-programs.js';
import { Lab } from './differential/lab.js';
import { formatProgram, type Program, type Statement } from './differential/program.js';
import { hiveVersions } from './versions.js';

const fresh = programNumbers(byDepth(10, 100), 'adls').map((seed): [number, Program] => {
  const { conf, statements } = generate(seed);
  // Only uploads create directories before the commit, and these small files would all be inline.
  return [seed, { store: 'adls', conf: { ...conf, ...(seed % 4 > 0 && uploaded) }, statements }];
});

describe.each(hiveVersions())('Spark %s with the ABFS connector on a fake ADLS Gen2', (_name, version) => {
  let adls: HierarchicalDouble;
  let lab: Lab;
  beforeAll(async () => {
    adls = await HierarchicalDouble.start();
    lab = await Lab.start(version, 'built-in', false, undefined, adls);
  });
  afterAll(async () => {
    await lab.stop();
    await adls.stop();
  });

  /** Returns the final state. */
  async function expectAsStock(program: Omit<Program, 'store'>): Promise<string[]> {
    const onAdls = { ...program, store: 'adls' } as const;
    const verdict = await lab.compare(onAdls);
    const details = verdict.difference?.details ?? [];
    expect(verdict.difference, [formatProgram(onAdls), ...details].join('\n')).toBeUndefined();
    return verdict.state;
  }

  const saveDays = (query: string, mode: 'errorifexists' | 'overwrite'): Statement => ({
    save: { query, mode, format: 'json', table: '$db.t', path: '', partition_by: 'day' },
  });

  it('a rerun of a failed saveAsTable succeeds, and an overwrite drops the old days', async () => {
    // These rows are too large for inline files, so the first tasks upload blocks before the last one fails.
    const days = (value: string): string => `select repeat(${value}, 40000) v, id day from range(1, 4, 1, 3)`;
    const statements = [
      { ...saveDays(days("if(id = 3, raise_error('on purpose'), 'x')"), 'errorifexists'), isFaulty: true },
      saveDays(days("'x'"), 'errorifexists'),
      saveDays("select 'y' v, 1L day", 'overwrite'),
    ];
    const state = await expectAsStock({ conf: {}, statements });
    expect(state.filter((fact) => /^directory .*day|^t row/.test(fact))).toEqual([
      'directory $here/db/t/day=1',
      't row [y,1]',
    ]);
  });

  it('the rows of an overwrite are read from a directory that had the log of a stream', async () => {
    const save = (path: string): Statement => ({
      save: { query: 'select 1 id', format: 'json', mode: 'overwrite', path },
    });
    const statements = [
      save('$here/t/_spark_metadata'),
      save('$here/t'),
      { sql: "create table $db.t (id int) using json location '$here/t'" },
    ];
    expect(await expectAsStock({ conf: {}, statements })).toContain('t row [1]');
  });

  it('a saveAsTable that changes the columns of a managed table drops it first, and is committed by the daemon', async () => {
    const statements = ['v', 'w'].map((column) => saveDays(`select 1 ${column}, 1 day`, 'overwrite'));
    const { difference, outcomes } = await lab.compare({ store: 'adls', conf: {}, statements });
    expect(difference).toBeUndefined();
    expect(outcomes).toEqual(['committed', expect.stringMatching(/^warned: a drop on ADLS Gen2/)]);
  });

  generatedPrograms(() => lab, ['adls'], fresh);

  it('no uncommitted block remains after all programs', async () => {
    await expect.poll(() => [...adls.uncommitted.keys()], { interval: 500 }).toEqual([]);
  });
});
