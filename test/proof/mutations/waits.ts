import { edit, type Mutation } from './mutation.js';

const lateRequests = 'app/turn/late-requests.ts';

/** Mutations that skip a wait which has a reason. */
export const waitMutations: readonly Mutation[] = [
  {
    name: 'waits: a rollback ends while a DELETE of another call is in flight',
    edits: [edit('app/publication/rollback.ts', 'await outwaitDeletes(ctx, deciding);', '')],
    tryFirst: ['restart without recovery, in publication, as little as a store may'],
  },
  {
    name: 'waits: a rollback forgets the first try of a DELETE',
    edits: [edit(lateRequests, 'if (fence.hasUnansweredWriteSince(startMs)) return;', '')],
    tryFirst: ['waits, a rollback retries a DELETE'],
  },
  {
    name: 'waits: a commit forgets the first try of a DELETE',
    edits: [edit('app/turn/fence.ts', 'this.#noteFailure(kind, error);', '')],
    tryFirst: ['waits, an overwrite retries a DELETE'],
  },
  {
    name: 'waits: a call with an unanswered request falls quiet',
    edits: [
      edit(
        'core/queue/rules.ts',
        "stopped: { answered: 'a quiet intent', pending: 'its intent', 'lost write': 'its intent' }",
        "stopped: { answered: 'a quiet intent', pending: 'a quiet intent', 'lost write': 'a quiet intent' }",
      ),
    ],
    tryFirst: ['waits, a PUT outlives its call'],
  },
  {
    name: 'waits: a request is sent without a lease',
    edits: [edit('app/turn/fence.ts', 'await this.lease?.hold();', ';')],
    tryFirst: ['waits, a daemon has missed its renewals'],
  },
  {
    name: 'waits: requests are awaited only until the lease ends',
    edits: [edit('app/turn/waiting.ts', 'leaseMs + ctx.options.requestBoundMs', 'leaseMs')],
    tryFirst: ['waits, a PUT outlives its call'],
  },
  {
    name: 'waits: a dead process has no request in the network',
    edits: [edit('core/queue/rules.ts', ' && writesLocally()', '')],
    tryFirst: ['waits, two jobs on one host'],
  },
  {
    name: 'waits: a job is dead as soon as its daemon is',
    edits: [edit('app/turn/liveness.ts', 'lostDaemon && lostDriver', 'lostDaemon')],
    tryFirst: ['waits, two jobs on one host'],
  },
];
