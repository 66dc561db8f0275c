import * as z from 'zod';
import { Scope } from '../queue/scope.js';
import { decodeJson, encodeJson } from './codec.js';

/** A job's position in the commit queue. It is written once, and deleted after the job has ended. */
export interface Ticket {
  readonly number: number;
  /** The commit deletes or forbids existing data in its scope. */
  readonly isExclusive: boolean;
  readonly scope: Scope;
}

const format = 'commitbridge/ticket/1';

const schema = z.object({
  format: z.literal(format),
  number: z.int().nonnegative(),
  exclusive: z.boolean(),
  scope: z.array(z.object({ scheme: z.string(), bucket: z.string(), key: z.string(), shallow: z.boolean() })),
});

export function encodeTicket({ number, isExclusive, scope }: Ticket): Uint8Array {
  return encodeJson({
    format,
    number,
    exclusive: isExclusive,
    scope: Array.from(scope, ({ uri: { scheme, bucket, key }, isShallow }) => ({
      scheme,
      bucket,
      key,
      shallow: isShallow,
    })),
  });
}

export function decodeTicket(body: Uint8Array, where: string): Ticket {
  const { number, exclusive, scope } = decodeJson(schema, body, where);
  const directories = scope.map(({ shallow, ...uri }) => ({ uri, isShallow: shallow }));
  return { number, isExclusive: exclusive, scope: new Scope(directories) };
}

/**
 * The body of every queue object except tickets. Readers use only the name and modification time of those
 * objects.
 */
export const queueEntryBody = encodeJson({ format: 'commitbridge/queue-entry/1' });
