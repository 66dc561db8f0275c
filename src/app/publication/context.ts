import type { DirectoriesContext } from '../directories/context.js';
import type { QueueContext } from '../queue/context.js';
import type { CommitThrottle } from './commit-throttle.js';

export interface PublicationContext extends QueueContext, DirectoriesContext {
  /** Paces the requests of all publications. */
  readonly throttle: CommitThrottle;
  /** When a commit next looks for expired change records, by staging root and on the monotonic clock. */
  readonly nextExpiryMs: Map<string, number>;
}
