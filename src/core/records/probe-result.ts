import * as z from 'zod';
import { decodeJson, encodeJson } from './codec.js';

export interface ProbeResult {
  /** What a probe saw of a server, by the name of each tested feature. */
  readonly features: Readonly<Record<string, { readonly value: boolean; readonly seen: string }>>;
  /** Earlier releases neither write nor read this field, so they share the record with later ones. */
  readonly testedMs?: number | undefined;
}

const format = 'commitbridge/probe-result/1';

const schema = z.object({
  format: z.literal(format),
  features: z.record(z.string(), z.object({ value: z.boolean(), seen: z.string() })),
  testedMs: z.number().optional(),
});

export function encodeProbeResult(result: ProbeResult): Uint8Array {
  return encodeJson({ format, ...result });
}

export function decodeProbeResult(body: Uint8Array, where: string): ProbeResult {
  const { format: _, ...result } = decodeJson(schema, body, where);
  return result;
}
