import type { RunningTarget } from './conformance-target.js';
import type { SendPart } from '../support/memory-daemon/test-job.js';

export const putByFetch: RunningTarget['putSigned'] = async (url, headers, body) => {
  const answer = await fetch(url, { method: 'PUT', headers, body: Buffer.from(body) });
  await answer.arrayBuffer();
  return { status: answer.status, etag: answer.headers.get('etag') ?? undefined };
};

/** Sends a part as executors do. */
export const sendPartByFetch: SendPart = async (part, body) => {
  const { etag, status } = await putByFetch(part.url, part.headers, body);
  if (etag === undefined) throw new Error(`the part upload failed with status ${status}`);
  return { etag };
};
