import * as z from 'zod';
import { decodeJson, encodeJson } from './codec.js';

/** What a probe saw of a server, by the name of each tested feature. */
export type ProbeResult = Readonly<Record<string, { readonly value: boolean; readonly seen: string }>>;

const format = 'commitbridge/probe-result/1';

const schema = z.object({
  format: z.literal(format),
  features: z.record(z.string(), z.object({ value: z.boolean(), seen: z.string() })),
});

export function encodeProbeResult(features: ProbeResult): Uint8Array {
  return encodeJson({ format, features });
}

export function decodeProbeResult(body: Uint8Array, where: string): ProbeResult {
  return decodeJson(schema, body, where).features;
}
