import type { TracedRequest } from '../lib/sink.js';

/** What a store has seen of one job. A real store reports nothing. */
export interface Observed {
  /** The seconds from the first to the last change of a visible file. */
  readonly window: number;
  /** The job's requests, including those of background cleanup. */
  readonly requests: readonly TracedRequest[] | undefined;
}

/** The place that the benchmark writes to: the simulated store, or a prefix in a user's bucket. */
export interface Store {
  /** The tables are directly below this URI. */
  readonly uri: string;
  readonly sparkConf: Readonly<Record<string, string>>;
  readonly javaOptions?: readonly string[];
  /** The `stores` and `roots` of a daemon. */
  readonly daemonConf: object;
  /** Called before each job, with the name of the profile that the job is measured on. */
  begin(profile: string): Promise<void>;
  /** @param daemonCommitSeconds how long the commit took, if a daemon still has to clean up after it. */
  end(daemonCommitSeconds: number | undefined): Promise<Observed>;
  keys(directory: string): Promise<string[]>;
  discard(directory: string): Promise<void>;
  stop(): Promise<void>;
}
