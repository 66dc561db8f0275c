/** What a commit does to the files of its table. `added` and `replaced` together are the published files. */
export type FileChanges = Readonly<Record<'added' | 'replaced' | 'deleted', number>> & {
  /** The files that appeared after the job's read and stayed. It is absent if there are none. */
  readonly kept?: number;
  /** The partitions that lose their rows and get none. It is absent if there are none. */
  readonly emptiedPartitions?: number;
};

export const noChanges: FileChanges = { added: 0, replaced: 0, deleted: 0 };
