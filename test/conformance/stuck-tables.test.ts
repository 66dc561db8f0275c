import { describe, expect, it } from 'vitest';
import { bothStores, holding } from '../support/gateway/gateway-lake.js';
import { errorReply, transparent, type Reply } from '../support/gateway/gateway.js';

const denied = errorReply(403, 'AccessDenied');
const page: Reply = { status: 200, headers: {}, body: '<html>Please sign in.</html>' };

describe.each(bothStores)(
  'an overwrite on %s that has published its file, but not deleted the old one',
  (_, start) => {
    /** @param fault returns the response to a request for the old file, or `undefined` to let the request pass. */
    async function stuck(fault: (kind: string) => Reply | undefined): ReturnType<typeof start> {
      const lake = await start();
      await lake.seed('old');
      lake.gateway.behaviour = ({ kind, key }, forward) =>
        kind === 'delete' && key === 't/old' ? denied : forward();
      expect(await lake.job('first', ['new'])).toContain('jobs repair first');
      lake.gateway.behaviour = ({ kind, key }, forward) =>
        (key === 't/old' ? fault(kind) : undefined) ?? forward();
      return lake;
    }

    it.each([
      [409, 'OperationAborted'],
      [409, 'FileAlreadyExists'],
      [404, 'NoSuchUpload'],
    ])('`jobs repair` frees the table if the DELETE always gets %i %s', async (status, code) => {
      const lake = await stuck((kind) => (kind === 'delete' ? errorReply(status, code) : undefined));
      expect(await lake.repair('first')).toMatchObject({
        table: 'damaged',
        oldFiles: [expect.stringMatching(/t\/old$/)],
        refused: [expect.stringContaining(code)],
      });
      lake.gateway.behaviour = transparent;
      expect([await lake.job('next', ['a']), lake.files()]).toEqual(['committed', { a: 'next' }]);
    });

    it('`jobs repair` frees the table if no response about its files can be parsed', async () => {
      const lake = await stuck(() => undefined);
      lake.gateway.behaviour = ({ key }, forward) => (key.startsWith('t/') ? page : forward());
      expect(await lake.repair('first')).toMatchObject({
        table: 'damaged',
        refused: [expect.stringContaining('the response lacks')],
      });
      lake.gateway.behaviour = transparent;
      expect([await lake.job('next', ['a']), lake.files()]).toEqual(['committed', { a: 'next' }]);
    });

    it('`jobs repair` finishes the job if the 409s pass', async () => {
      let conflicts = 0;
      const lake = await stuck((kind) =>
        kind === 'delete' && ++conflicts < 8 ? errorReply(409, 'OperationAborted') : undefined,
      );
      expect([(await lake.repair('first'))['state'], lake.files()]).toEqual(['done', { new: 'first' }]);
    });

    it('`jobs repair` does not give the job up during an outage', async () => {
      const lake = await stuck(() => errorReply(500, 'InternalError'));
      await expect(lake.repair('first')).rejects.toThrow('STORE_UNAVAILABLE');
      lake.gateway.behaviour = transparent;
      expect([(await lake.repair('first'))['state'], lake.files()]).toEqual([
        'done',
        holding('first', ['new']),
      ]);
    });
  },
);

it.each(bothStores)(
  'on %s, `jobs repair` ends a job whose upload gets a 409 for every request',
  async (_, start) => {
    const lake = await start();
    await lake.seed('same');
    lake.gateway.behaviour = ({ kind, key }, forward) =>
      key === 't/same' && ['complete', 'abort', 'list_parts'].includes(kind)
        ? errorReply(409, 'OperationAborted')
        : forward();
    expect(await lake.job('first', ['new', 'same'])).toMatch(/OperationAborted.*jobs repair first/);
    expect(await lake.repair('first')).toMatchObject({ state: 'left', table: 'damaged' });
    expect([await lake.job('next', ['a']), lake.files()]).toEqual(['committed', { a: 'next' }]);
  },
);
