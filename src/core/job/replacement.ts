import type { ScopeDirectory } from '../queue/scope.js';
import type { JobRecord } from '../records/job-record.js';
import { joinKey, parseUri, type StoreUri } from '../uri.js';
import { removedUris } from './removals.js';

export interface ReplacedDirectory extends ScopeDirectory {
  /**
   * Also check for a file with the directory's name, because it would hide the directory from readers. That
   * costs a request, so by default it is done only for a real directory that the job replaces.
   */
  readonly mayBeFile?: boolean;
}

/** What a job's commit does to existing data. It is derived from the job's options and removals. */
export interface Replacement {
  /** What happens to the data in the job's directories. */
  readonly action: 'keep' | 'forbid' | 'delete';
  /**
   * Which directories those are. The `written` ones are known only at the commit. The `named` ones, unlike
   * the `listed` ones, must hold all of the job's data files.
   */
  readonly extent: 'nothing' | 'destination' | 'written' | 'listed' | 'named';
  /** Hidden files and emptied directories are deleted with the data. */
  readonly withHidden: boolean;
  /** The directories of partitions are never deleted. */
  readonly keepsDirectories: boolean;
  /** The commit neither deletes nor forbids anything, and has no removals. */
  readonly onlyAdds: boolean;
  /** The job's directories, unless they are the `written` ones. */
  directoriesIn(destination: StoreUri): ReplacedDirectory[];
  /** What the commit deletes besides, including hidden files. */
  removedIn(destination: StoreUri): ReturnType<typeof removedUris>;
}

const actions = { append: 'keep', fail: 'forbid', replace: 'delete' } as const;
const extents = {
  destination: 'destination',
  partitions: 'written',
  paths: 'listed',
  named: 'named',
} as const;

export function replacementOf({ options, removals }: Pick<JobRecord, 'options' | 'removals'>): Replacement {
  const action = actions[options.conflictMode];
  const extent = action === 'keep' ? 'nothing' : extents[options.conflictScope];
  const tree = (uri: StoreUri): ReplacedDirectory => ({ uri, isShallow: false, mayBeFile: true });
  return {
    action,
    extent,
    withHidden: options.replaceHidden === true,
    keepsDirectories: options.keepPartitionDirectories === true,
    onlyAdds: action === 'keep' && removals === undefined,
    directoriesIn(destination) {
      if (extent === 'destination') return [tree(destination)];
      if (extent === 'named') {
        return (options.replacePartitions ?? []).map((name) => ({
          uri: { ...destination, key: joinKey(destination.key, name) },
          isShallow: false,
          // A name that is a data file by mistake must not delete that file.
          mayBeFile: false,
        }));
      }
      if (extent !== 'listed') return [];
      return options.conflictPaths.map((path) => tree(parseUri(path, 'options.conflict_paths')));
    },
    removedIn: (destination) => removedUris(destination, removals),
  };
}
