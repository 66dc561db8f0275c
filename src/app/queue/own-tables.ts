import { everywhere, intentFor } from '../../core/queue/layout.js';
import { Scope, type ScopeDirectory } from '../../core/queue/scope.js';
import type { StoreUri } from '../../core/uri.js';
import type { Queue } from './list-queue.js';

/**
 * The directories in which the jobs of one program work. An engine that a program has started for itself repairs and
 * reports no other table, because it may lack the rights for that table, and may exit in the middle of a repair.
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

  /** The part of a listing whose names point to these directories. It needs no request, but compares only hashes. */
  partOf({ jobs, damage }: Pick<Queue, 'jobs' | 'damage'>): Pick<Queue, 'jobs' | 'damage'> {
    const areas = Array.from(this.#scope, ({ uri }) => intentFor(uri, false).area);
    const isNear = ({ area }: { readonly area: string }): boolean =>
      area !== everywhere && areas.some((own) => own.startsWith(area) || area.startsWith(own));
    return { jobs: jobs.filter(({ intents }) => intents.some(isNear)), damage: damage.filter(isNear) };
  }
}
