import { randomBytes } from 'node:crypto';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { installCondaPackage } from '../../test/support/servers/system-packages.js';
import { bucket, type Job, type Writer } from './job.js';
import { runProcess } from './new-process.js';

/** A directory of equal files. Both commands have their default settings. */
export function publishJob(title: string, files: number, fileBytes: number): Job {
  return {
    title: `publish, ${title}`,
    least: { files, bytes: files * fileBytes },
    async prepare(place) {
      const s5cmd = join(await installCondaPackage('s5cmd', '2.3.0', 'bench:first'), 's5cmd');
      const source = join(place.home, 'source');
      await fill(source, files, randomBytes(fileBytes));
      const writer =
        (...command: string[]): Writer['write'] =>
        async (directory) =>
          (await runProcess(place, [...command, `s3://${bucket}/${directory}/`])).usage;
      const store = ['--endpoint-url', place.sink.access.endpoint];
      return {
        commitbridge: async (build) =>
          writer(process.execPath, await build.main(), 'publish', ...store, source),
        others: [{ name: 's5cmd', write: writer(s5cmd, '--log', 'error', ...store, 'cp', `${source}/`) }],
      };
    },
  };
}

async function fill(directory: string, files: number, content: Buffer): Promise<void> {
  await rm(directory, { recursive: true, force: true });
  await mkdir(directory);
  for (let index = 0; index < files; index++)
    await writeFile(join(directory, `part-${index}.parquet`), content);
}
