import { edit, type Mutation } from './mutation.js';

const takeTurn = 'app/decision/take-turn.ts';
const order = 'core/queue/order.ts';
const place = 'app/queue/place.ts';
const siblings = 'app/queue/siblings.ts';
const marker = 'app/publication/success-marker.ts';
const oldMarkers = 'app/publication/old-markers.ts';

/** Mutations of the commit queue, the shared success marker, and repair. */
export const turnMutations: readonly Mutation[] = [
  {
    name: 'queue: no commit waits',
    edits: [edit(takeTurn, 'nextNumber(tickets)', '0')],
    tryFirst: ['turns, two overwrites'],
  },
  {
    name: 'queue: the listing does not wait for the announcement',
    edits: [
      edit(
        place,
        '    await this.#announced;\n    const { root }',
        '    const early = await listQueue(this.job.root);\n    await this.#announced;\n    const { root }',
      ),
      edit(
        place,
        'others: jobs.filter((job) => job !== own)',
        'others: early.jobs.filter((job) => idOf(job) !== idOf(own))',
      ),
    ],
    tryFirst: ['turns, two overwrites'],
  },
  {
    name: 'queue: a job without a ticket is not waited for',
    edits: [
      edit(
        order,
        'if (rival.ticket === undefined) return true;',
        'if (rival.ticket === undefined) return false;',
      ),
    ],
    tryFirst: ['turns, two overwrites'],
  },
  {
    name: 'queue: a new ticket ignores the tickets of others',
    edits: [edit(order, '(ticket?.number ?? 0) + 1', '1')],
    tryFirst: ['turns, a third overwrite comes late'],
  },
  {
    name: 'queue: the queue is not listed again after the ticket',
    edits: [
      edit(
        takeTurn,
        'repairs.run(await place.listAgain())',
        'repairs.run(await (hasWaited ? place.listAgain() : place.neighbours()))',
      ),
    ],
    tryFirst: ['turns, a third overwrite comes late'],
  },
  {
    name: 'queue: a second daemon uses a ticket of its own',
    edits: [
      edit(
        place,
        'return (await records.createOnce(key, ticket, encodeTicket, decodeTicket)).value;',
        'await store.put({ bucket: staging.bucket, key }, encodeTicket(ticket), {});\n    return ticket;',
      ),
    ],
    tryFirst: ['turns, one job on two daemons', 'turns, two overwrites'],
  },
  {
    name: 'queue: a failed call withdraws its intent and ticket',
    edits: [
      edit(place, 'return this.fallQuiet();', 'return this.#delete([...this.#keys, this.#ticketKey]);'),
    ],
    tryFirst: ['turns, two overwrites'],
  },
  {
    name: 'queue: jobs that have ended are waited for',
    edits: [
      edit(
        'app/queue/presence.ts',
        "case 'rolled-back':\n      return -Infinity;",
        "case 'rolled-back':\n      return nowMs + 1;",
      ),
    ],
    tryFirst: ['turns, two overwrites'],
  },
  {
    name: 'queue: the requests of a dead daemon are not waited for',
    edits: [edit('app/queue/presence.ts', 'nowMs < expiredMs', 'false')],
    tryFirst: ['turns, an overwrite after inline PUTs'],
  },
  {
    name: 'queue: nested destinations do not conflict',
    edits: [edit(order, 'a.area.startsWith(b.area) || b.area.startsWith(a.area)', 'a.area === b.area')],
    tryFirst: ['turns, nested destinations'],
  },
  {
    name: 'queue: files outside the destination are not announced',
    edits: [edit(takeTurn, 'await place.widen();', 'void 0;')],
    tryFirst: ['turns, an overwrite outside its destination'],
  },
  {
    name: 'queue: manifests are not part of the scope',
    edits: [edit('app/decision/commit-scope.ts', 'record.options.publishManifest === true', 'false')],
    tryFirst: ['turns, manifests of two partitions'],
  },
  {
    name: 'marker: an old marker stays while files appear',
    edits: [edit(oldMarkers, 'if (etag !== undefined) await', 'if (false) await')],
    tryFirst: ['turns, an append follows the end of an append'],
  },
  {
    name: 'marker: it is written while a sibling publishes',
    edits: [edit(marker, '(await hasUnfinishedSibling(ctx, place))', 'false')],
    tryFirst: ['turns, two appends'],
  },
  {
    name: 'marker: a job begins while a sibling is about to write it',
    edits: [edit(oldMarkers, '  await outwaitClosingSiblings(ctx, place);\n', '')],
    tryFirst: ['turns, a slow marker'],
  },
  {
    name: 'marker: it is left to an undecided sibling',
    edits: [edit(siblings, '(await attempt.readDecision()) === undefined', 'false')],
    tryFirst: ['turns, an append next to a refused job'],
  },
  {
    name: 'marker: the queue is not listed again after the decision',
    edits: [edit(oldMarkers, 'await place.listAgain(patiently(ctx));', 'void 0;')],
    tryFirst: ['turns, a slow marker'],
  },
  {
    name: 'marker: that of a replaced partition stays while files appear',
    edits: [edit(oldMarkers, 'nested.push(deletion)', 'void 0')],
    tryFirst: ['turns, nested destinations'],
  },
  {
    name: 'marker: each of two appends expects the other to write it',
    edits: [edit(siblings, 'if (sibling.closingMs !== undefined) {', 'if (false) {')],
    tryFirst: ['turns, two appends'],
  },
  {
    name: 'repair: a stale job is never ended',
    edits: [
      edit(
        'app/repair/repair-job.ts',
        'await endStaleJob(ctx, job, livenessOf(ctx, stale, nowMs));',
        'return;',
      ),
    ],
    tryFirst: ['turns, two appends'],
  },
  {
    name: 'repair: a live job is treated as stale',
    edits: [edit('app/queue/list-queue.ts', 'renewedMs + afterMs <= nowMs', 'renewedMs <= nowMs')],
    tryFirst: ['turns, two overwrites'],
  },
];
