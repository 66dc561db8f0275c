import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { uri, type Stage } from './stage.js';

/** The checkpoint's folders, and the sink's log. */
export const streamState = ['offsets', 'commits', 'sources', '_spark_metadata'];

/**
 * Streams the row 1, deletes some of the stream's state, and restarts the stream with the row 2. Returns the ids in the
 * sink's directory. Spark refuses some of these restarts, but it never deletes a file of the first run.
 */
export async function idsAfterReset(stage: Stage, deleted: string[]): Promise<string[]> {
  const home = await mkdtemp(join(tmpdir(), 'commitbridge-reset-'));
  onTestFinished(() => rm(home, { recursive: true, force: true }));
  const sink = ['reset', ...deleted].join('-');
  const source = `file://${home}/in`;
  const stream = {
    do: 'stream',
    source,
    schema: 'id long',
    path: uri(sink),
    format: 'parquet',
    checkpoint: `file://${home}`,
    trigger: 'available-now',
  } as const;
  await mkdir(join(home, 'in'));
  await writeFile(join(home, 'in/1.json'), '{"id":1}');
  await stage.run(stream);
  for (const name of deleted) {
    if (name === '_spark_metadata') await stage.delete(`${sink}/${name}`);
    else await rm(join(home, name), { recursive: true });
  }
  // The file is emptied, so that a repeated batch cannot bring back a lost row.
  await writeFile(join(home, 'in/1.json'), '');
  await writeFile(join(home, 'in/2.json'), '{"id":2}');
  await stage.spark.step(stream);
  return stage.parquetIds(sink);
}
