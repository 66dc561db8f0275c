import { mkdir, open, readFile, rename, rm } from 'node:fs/promises';
import { withFileLock } from '../../../scripts/lib/file-lock.mjs';

const marker = '.complete';

/**
 * Fills `directory` once, even if several processes ask at the same time. `fill` writes to a temporary directory that
 * is renamed into place, so a half-filled directory is never visible. The directory is filled again if `version`
 * changes.
 */
export async function installOnce(
  directory: string,
  version: string,
  fill: (workDir: string) => Promise<void>,
): Promise<string> {
  if (await isComplete(directory, version)) return directory;
  return withFileLock(`${directory}.lock`, async () => {
    if (await isComplete(directory, version)) return directory;
    const workDir = `${directory}.${process.pid}.tmp`;
    await rm(workDir, { recursive: true, force: true });
    await mkdir(workDir, { recursive: true });
    try {
      await fill(workDir);
      await writeMarker(workDir, version);
      await rm(directory, { recursive: true, force: true });
      await rename(workDir, directory);
    } finally {
      await rm(workDir, { recursive: true, force: true });
    }
    return directory;
  });
}

async function isComplete(directory: string, version: string): Promise<boolean> {
  try {
    return (await readFile(`${directory}/${marker}`, 'utf8')) === version;
  } catch {
    return false;
  }
}

async function writeMarker(directory: string, version: string): Promise<void> {
  const file = await open(`${directory}/${marker}`, 'w');
  await file.writeFile(version);
  await file.close();
}
