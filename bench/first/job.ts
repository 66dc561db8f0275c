import type { Sink } from '../lib/sink.js';
import type { Build } from '../lib/builds.js';

export const bucket = 'bench';

export interface Workplace {
  readonly sink: Sink;
  /** A temporary directory, which is also the home of each process. */
  readonly home: string;
}

export interface Usage {
  /** The time of the write. For a command, that is the whole process. */
  readonly seconds: number;
  readonly process_seconds: number;
  readonly cpu_seconds?: number;
  readonly peak_mb?: number;
}

export interface Writer {
  readonly name: string;
  /** Starts a process that writes to this directory of the bucket. */
  readonly write: (directory: string) => Promise<Usage>;
}

export interface Writers {
  readonly commitbridge: (build: Build) => Promise<Writer['write']>;
  /** The peer, and perhaps a writer that commits nothing and so shows the limit. */
  readonly others: readonly Writer[];
}

export interface Job {
  readonly title: string;
  /** What each writer must leave in the store at least. Formats differ in their overhead, and some split files. */
  readonly least: { readonly files: number; readonly bytes: number };
  readonly prepare: (place: Workplace) => Promise<Writers>;
}
