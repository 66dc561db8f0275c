import type { Wait } from '../../core/queue/wait.js';
import type { RecordsContext } from '../records/context.js';
import type { OwnTables } from './own-tables.js';
import type { RunningCommits } from './running-commits.js';
import type { SharedListings } from './shared-listings.js';

export interface QueueContext extends RecordsContext {
  readonly commits: RunningCommits;
  readonly queueListings: SharedListings;
  /** Unset in a shared daemon and in an operator's command, which look after every table of their roots. */
  readonly ownTables: OwnTables | undefined;
  /** Reports what the current call waits for, or that its wait has ended. */
  readonly onWait?: (wait: Wait | undefined) => void;
}
