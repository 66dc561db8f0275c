import { describe, expect, it } from 'vitest';
import { byDepth } from '../../scripts/lib/depth.mjs';
import { bothStores, holding, type GatewayLake } from '../support/gateway/gateway-lake.js';
import { errorReply, transparent, without, type Behaviour } from '../support/gateway/gateway.js';

const old = ['gone', 'same', 'same-inline'];
const names = ['new', 'new-inline', 'same', 'same-inline'];

type Omission = readonly [kind: string, header: string];

function omitting([kind, header]: Omission): Behaviour {
  return async (request, forward) =>
    kind === 'any' || kind === request.kind ? without(await forward(), header) : forward();
}

/** Returns each header of each kind of request that `work` causes. */
async function headersIn(work: (behaviour: Behaviour) => Promise<unknown>): Promise<Omission[]> {
  const seen = new Map<string, Omission>();
  await work(async ({ kind }, forward) => {
    const reply = await forward();
    for (const header of Object.keys(reply.headers)) seen.set(`${kind} ${header}`, [kind, header]);
    return reply;
  });
  return [...seen.values()];
}

let tables = 0;

/** Overwrites a new table, whose name is also the token of the job. */
async function overwrite(lake: GatewayLake, behaviour: Behaviour, files = names): Promise<string> {
  lake.table = `t${++tables}`;
  await lake.seed('_SUCCESS', ...old);
  lake.gateway.behaviour = behaviour;
  return lake.job(lake.table, files);
}

describe.each(bothStores)('a gateway in front of %s that removes one response header', (_, start) => {
  it('an overwrite ends whole, unless its parts get no ETag', async () => {
    const lake = await start();
    const omissions = await headersIn((behaviour) => overwrite(lake, behaviour));
    expect(omissions.length).toBeGreaterThan(40);
    const failures: Record<string, string> = {};
    for (const omission of omissions) {
      const result = await overwrite(lake, omitting(omission));
      const isWhole = result === 'committed';
      if (!isWhole) failures[omission.join(' ')] = result;
      expect
        .soft([lake.files(), lake.hasMarker], omission.join(' '))
        .toEqual([isWhole ? holding(lake.table, names) : holding('old', old), true]);
    }
    expect(failures).toEqual({ 'part etag': expect.stringContaining('the response lacks etag') as string });
  });

  it('`check` warns if the metadata is missing', async () => {
    const lake = await start();
    lake.gateway.behaviour = async (_request, forward) =>
      without(await forward(), 'x-amz-meta-commitbridge-id', 'x-oss-meta-commitbridge-id');
    const { stdout } = await lake.run('check');
    expect(stdout).toMatch(/^warn .*does not return the metadata/m);
    expect(stdout).toMatch(/G3: weaker .*no user metadata/);
  });

  it('`jobs repair` finishes a half-published overwrite, or frees its table if the metadata is missing', async () => {
    const lake = await start();
    const files = [...names, 'gone'];
    const repair = async (behaviour: Behaviour): Promise<Record<string, unknown>> => {
      const halfway: Behaviour = ({ kind, key }, forward) =>
        kind === 'put' && key.endsWith('same-inline') ? errorReply(403, 'AccessDenied') : forward();
      expect(await overwrite(lake, halfway, files)).toContain('jobs repair');
      lake.gateway.behaviour = behaviour;
      return lake.repair(lake.table);
    };
    const each = await headersIn(repair);
    expect(each.map(([kind]) => kind)).toContain('list_parts');
    const fromAllKinds = Array.from(new Set(each.map(([, header]) => header)), (header): Omission => [
      'any',
      header,
    ]);
    for (const omission of byDepth(fromAllKinds, each)) {
      const report = await repair(omitting(omission));
      let token = lake.table;
      if (report['state'] !== 'done') {
        expect(omission[1]).toMatch(/meta-commitbridge-id$/);
        expect(report['reason']).toContain('The destination was left as it was');
        lake.gateway.behaviour = transparent;
        expect(await lake.job((token += '-again'), files)).toBe('committed');
      }
      expect([lake.files(), lake.hasMarker], omission.join(' ')).toEqual([holding(token, files), true]);
    }
  });
});
