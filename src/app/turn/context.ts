import type { OwnTables } from '../../core/queue/own-tables.js';
import type { Wait } from '../../core/queue/wait.js';
import type { RecordsContext } from '../records/context.js';
import type { SharedListings } from './list-queue.js';
import type { RunningCommits } from './running-commits.js';

export interface TurnContext extends RecordsContext {
  readonly commits: RunningCommits;
  readonly queueListings: SharedListings;
  /** Unset in a shared daemon and in an operator's command, which maintain every table of their roots. */
  readonly ownTables: OwnTables | undefined;
  /** Reports what the current call waits for, or that its wait has ended. */
  readonly onWait?: (wait: Wait | undefined) => void;
}
