import type { Context } from '../context.js';
import type { DestinationGates } from './destination-gates.js';
import type { JobDirectory } from './job-directory.js';
import type { Ledger } from './ledger.js';
import type { Roots } from './roots.js';
import type { WrittenRecords } from './written-records.js';

export interface RecordsContext extends Context {
  readonly roots: Roots;
  /** The same roots for calls that only read. Their stores do not wait for a probe, which writes. */
  readonly readRoots: Roots;
  readonly jobs: JobDirectory;
  readonly gates: DestinationGates;
  readonly ledger: Ledger;
  readonly written: WrittenRecords;
  /** Who ends jobs through this context, for the audit line. It is unset for a job's own client. */
  readonly actor?: 'repair' | 'gc' | 'operator';
}
