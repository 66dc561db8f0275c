import type { PublicationContext } from '../publication/context.js';
import type { TaskRecordsContext } from '../task-records/context.js';

export type DecisionContext = PublicationContext & TaskRecordsContext;
