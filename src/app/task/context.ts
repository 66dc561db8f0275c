import type { PendingSet } from '../../core/records/attempt-record.js';
import type { DirectoriesContext } from '../directories/context.js';
import type { DeferredEndChecks } from '../records/deferred-end-checks.js';
import type { ProbeContext } from '../requests/context.js';
import type { Semaphore } from '../support/semaphore.js';
import type { PartBuffers } from '../support/part-buffers.js';
import type { TaskRecordsContext } from '../task-records/context.js';

export interface TaskContext extends TaskRecordsContext, DirectoriesContext, ProbeContext {
  readonly deferredEndChecks: DeferredEndChecks<PendingSet>;
  /** Limits the memory used by parts that are streamed through the daemon. */
  readonly partMemory: Semaphore;
  readonly partBuffers: PartBuffers;
}
