import type { RecordsContext } from '../records/context.js';

export interface DirectoriesContext extends RecordsContext {
  /** Whether a bucket has real directories, by the names of its store and the bucket. */
  readonly bucketLayouts: Map<string, Promise<boolean>>;
}
