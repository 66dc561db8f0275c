import type { RecordsContext } from '../records/context.js';
import type { RecordGroups } from './record-groups.js';

export interface TaskRecordsContext extends RecordsContext {
  readonly groups: RecordGroups;
}
