import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { repoRoot } from '../../../support/servers/index.js';
import type { Notebook } from './notebook.js';

/** Returns the code below a heading of the manual's page on reruns. */
function recipe(heading: string): string {
  const page = readFileSync(join(repoRoot, 'docs/tasks/reruns.md'), 'utf8');
  return new RegExp(`### ${heading}\\n.*?\`\`\`python\\n(.*?)\`\`\``, 's').exec(page)![1]!;
}

export function rerunRecipes(notebook: Notebook): void {
  /** The recipes get their own variables, so that they do not replace the notebook's helpers. */
  const run = (code: string): Promise<unknown> =>
    notebook.run(`exec(${JSON.stringify(code)}, {"spark": spark.newSession()})`);
  const save = (table: string, values: string): Promise<unknown> =>
    run(
      `spark.sql("select * from values ${values} v(id, n)").write.parquet("s3a://lake/${table}", "append")`,
    );
  const rowsOf = (table: string): Promise<unknown> =>
    notebook.run(`sorted(spark.read.parquet(uri("${table}")).select("id", "n").collect())`);

  beforeAll(async () => {
    await save('exports/2026-03-01/east', '(1, 0)');
    await save('exports/2026-03-01/west', '(2, 0)');
  });

  it.each([
    ['Append a fixed input', 'orders'],
    ['Replace a day', 'daily'],
  ])('"%s" has each row once after a rerun', async (heading, table) => {
    for (const _ of [1, 2]) await run(recipe(heading));
    expect(await rowsOf(table)).toEqual([
      [1, 0],
      [2, 0],
    ]);
  });

  it('"Merge updates" has each row once after a rerun', async () => {
    await save('customers', '(1, 0), (2, 0)');
    await save('updates', '(2, 1), (3, 1)');
    for (const _ of [1, 2]) await run(recipe('Merge updates'));
    expect(await rowsOf('customers')).toEqual([
      [1, 0],
      [2, 1],
      [3, 1],
    ]);
  });

  it('"Load an inbox" loads each file once, after a crash, a new file and an empty inbox', async () => {
    const code = recipe('Load an inbox');
    await notebook.append('inbox', { 'a.csv': [1], 'b c.csv': [2] });
    await run(code.slice(0, code.indexOf('for name')));
    await notebook.append('inbox', { 'late.csv': [3] });
    for (const _ of [1, 2]) await run(code);
    expect(await notebook.run('ids(spark.read.parquet(uri("received")))')).toEqual([1, 2, 3]);
    expect(await notebook.dataFiles('inbox')).toEqual([]);
  });
}
