// The calls that the jar makes for a Spark task with one large file. No bytes are uploaded.
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { DaemonClient } from '../../test/support/memory-daemon/client.js';
import type * as wire from '../../test/support/memory-daemon/wire.js';

export interface Task {
  readonly job: wire.JobRef;
  readonly number: number;
  readonly fileBytes: number;
  /** How fast the writer fills a part. With 0, it never fills one while a call is in flight. */
  readonly writerMbS: number;
}

export interface Committed {
  readonly parts: number;
  readonly calls: number;
  readonly pendingset: Buffer;
}

/** These numbers are the jar's. */
const [sizesAhead, partsInFlight] = [16, 15];

export async function runTask(client: DaemonClient, task: Task): Promise<Committed> {
  const { job, number, fileBytes, writerMbS } = task;
  const name = String(number).padStart(6, '0');
  const attempt = { task: `m-${name}`, attemptNumber: 0, attemptId: `attempt_202701010000_0001_m_${name}_0` };
  const uri = `${job.destination}/part-${name}-${randomBytes(18).toString('hex')}-c000.snappy.parquet`;
  const opening = { job, attempt, uri, partsToSign: 1, sendsChecksums: true, parallelParts: true };
  const { file, signedParts } = await client.openFile(opening);
  const sizes = new Map(signedParts.map((part) => [part.partNumber, Number(part.sizeBytes)]));
  const parts: wire.UploadedPart[] = [];
  let [calls, signed] = [2, 0];

  const sign = async (firstPartNumber: number, count: number, checksummed: number): Promise<void> => {
    calls += 1;
    const checksums = Array.from({ length: checksummed }, randomChecksum);
    const response = await client.signParts({ job, attempt, file, firstPartNumber, count, checksums });
    if (response.signedParts.filter(({ url }) => url !== '').length !== checksummed)
      throw new Error(`The daemon did not sign part ${firstPartNumber} of ${uri}.`);
    for (const part of response.signedParts) sizes.set(part.partNumber, Number(part.sizeBytes));
  };
  const signFullParts = async (): Promise<void> => {
    const full = parts.length - signed;
    if (full > 0) await sign(signed + 1, full, full);
    signed += full;
  };

  let signing = Promise.resolve();
  for (let partNumber = 1, left = fileBytes; left > 0; partNumber++) {
    if (!sizes.has(partNumber)) await sign(partNumber, sizesAhead, 0);
    const sizeBytes = Math.min(left, sizes.get(partNumber) ?? NaN);
    if (writerMbS > 0) await sleep(sizeBytes / writerMbS / 1e3);
    if (parts.length - signed >= partsInFlight) await signing;
    parts.push({ partNumber, sizeBytes, etag: `"${randomBytes(16).toString('hex')}"` });
    signing = signing.then(signFullParts);
    if (writerMbS === 0) await signing;
    left -= sizeBytes;
  }
  await signing;
  const { pendingset } = await client.commitTask({ job, attempt }, [{ pending: file, parts }]);
  return { parts: parts.length, calls, pendingset };
}

function randomChecksum(): { algorithm: 'CHECKSUM_ALGORITHM_CRC32'; value: Buffer } {
  return { algorithm: 'CHECKSUM_ALGORITHM_CRC32', value: randomBytes(4) };
}
