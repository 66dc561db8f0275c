import type { StoreUri } from '../uri.js';
import { everywhere } from './layout.js';
import type { Queue } from './listing.js';
import { intentFor, areasOverlap } from './rules.js';
import { Scope, type ScopeDirectory } from './scope.js';

/**
 * The directories in which the jobs of one program work. An engine that a program has started for itself
 * repairs and reports no other table, because it may lack the rights for that table, and may exit in the
 * middle of a repair.
 */
export class OwnTables {
  readonly #scope = new Scope();

  add(directories: Iterable<ScopeDirectory>): void {
    for (const directory of directories) this.#scope.add(directory);
  }

  /** @param scope the directories in the job's ticket, which may be outside its destination */
  areTouchedBy(destination: StoreUri, scope: Iterable<ScopeDirectory> = []): boolean {
    return this.#scope.overlaps(new Scope([{ uri: destination, isShallow: false }, ...scope]));
  }

  /** The part of a listing that may concern these directories. It only compares hashes, without a request. */
  partOf({ jobs, damage }: Pick<Queue, 'jobs' | 'damage'>): Pick<Queue, 'jobs' | 'damage'> {
    const own = Array.from(this.#scope, ({ uri }) => intentFor(uri, false));
    const isNear = (other: { readonly area: string }): boolean =>
      other.area !== everywhere && areasOverlap(own, [other]);
    return { jobs: jobs.filter(({ intents }) => intents.some(isNear)), damage: damage.filter(isNear) };
  }
}
