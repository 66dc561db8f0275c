import type { JobRecord } from '../../core/records/job-record.js';
import type { StoreUri } from '../../core/uri.js';
import type { PublicationContext } from '../publication/context.js';
import type { TaskRecordsContext } from '../task-records/context.js';

export type DecisionContext = PublicationContext & TaskRecordsContext;

/** What the checks of a job's file names need to know of it. A dry run has no job. */
export interface Writer {
  readonly destination: StoreUri;
  readonly record: Pick<JobRecord, 'options' | 'principal' | 'removals'>;
}
