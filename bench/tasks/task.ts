import { randomBytes } from 'node:crypto';
import type { DaemonClient } from '../../test/support/memory-daemon/client.js';
import type * as wire from '../../test/support/memory-daemon/wire.js';

export interface Task {
  readonly job: wire.JobRef;
  readonly number: number;
  readonly fileBytes: number;
}

export interface Committed {
  readonly parts: number;
  readonly pendingset: Buffer;
}

const signAhead = 8;

/**
 * Makes the calls that the jar makes for a Spark task with one large file, but uploads no bytes. The jar of 0.3.0 gets
 * the daemon of 0.3.0, which is recognized by its response to `parallel_parts`.
 */
export async function runTask(client: DaemonClient, { job, number, fileBytes }: Task): Promise<Committed> {
  const name = String(number).padStart(6, '0');
  const attempt = { task: `m-${name}`, attemptNumber: 0, attemptId: `attempt_202701010000_0001_m_${name}_0` };
  const uri = `${job.destination}/part-${name}-${randomBytes(18).toString('hex')}-c000.snappy.parquet`;
  const opening = { job, attempt, uri, partsToSign: 1, sendsChecksums: true, parallelParts: true };
  const { file, signedParts } = await client.openFile(opening);
  const sizes = new Map(signedParts.map((part) => [part.partNumber, Number(part.sizeBytes)]));
  const parts: wire.UploadedPart[] = [];
  for (let partNumber = 1, left = fileBytes; left > 0; partNumber++) {
    const sizeBytes = Math.min(left, sizes.get(partNumber) ?? NaN);
    const needsSizes = partNumber % signAhead === 1 && sizeBytes === sizes.get(partNumber);
    const count = file?.parallelParts === true ? (needsSizes ? 2 * signAhead : 1) : signAhead;
    const checksums = [{ algorithm: 'CHECKSUM_ALGORITHM_CRC32', value: randomBytes(4) } as const];
    const signed = await client.signParts({
      job,
      attempt,
      file,
      firstPartNumber: partNumber,
      count,
      checksums,
    });
    if (!signed.signedParts[0]?.url) throw new Error(`The daemon did not sign part ${partNumber} of ${uri}.`);
    for (const part of signed.signedParts) sizes.set(part.partNumber, Number(part.sizeBytes));
    parts.push({ partNumber, sizeBytes, etag: `"${randomBytes(16).toString('hex')}"` });
    left -= sizeBytes;
  }
  const { pendingset } = await client.commitTask({ job, attempt }, [{ pending: file, parts }]);
  return { parts: parts.length, pendingset };
}
