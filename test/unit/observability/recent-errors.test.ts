import { describe, expect, it } from 'vitest';
import { RecentErrors } from '../../../src/observability/recent-errors.js';
import { RecordingLogger } from '../../support/recording-logger.js';

function logging() {
  let nowMs = 0;
  const log = new RecordingLogger();
  return { log, errors: new RecentErrors(log, () => ++nowMs) };
}

describe('RecentErrors', () => {
  it('RecentErrors keeps warnings, errors and rejected calls, newest first, and passes every record on to the logger', () => {
    const { log, errors } = logging();
    errors.debug('store request');
    errors.info('rpc answered', { job: 'a' });
    errors.warn('could not update the ledger of open uploads', { job: 'a', error: new Error('no answer') });
    errors.info('rpc refused', { rpc: 'CommitJob', peer: '::1:9', job: 'b', details: 'the key is there' });
    errors.error('call failed');
    expect(errors.all).toEqual([
      { message: 'call failed', why: '', times: 1, atMs: 3 },
      { message: 'rpc refused', about: 'CommitJob', why: 'the key is there', job: 'b', times: 1, atMs: 2 },
      {
        message: 'could not update the ledger of open uploads',
        why: 'no answer',
        job: 'a',
        times: 1,
        atMs: 1,
      },
    ]);
    expect(log.shown).toEqual([
      'debug store request',
      'info rpc answered',
      'warn could not update the ledger of open uploads',
      'info rpc refused',
      'error call failed',
    ]);
  });

  it('RecentErrors counts repeated errors, and keeps at most ten entries per log message', () => {
    const { errors } = logging();
    errors.error('server certificate has expired');
    for (let i = 0; i < 1_000; i++) errors.info('rpc refused', { details: `no job ${i}` });
    for (let i = 0; i < 3; i++) errors.warn('handshake failed', { peer: `10.0.0.1:${i}`, why: 'no TLS' });
    expect(errors.all).toHaveLength(12);
    expect(errors.all[0]).toMatchObject({ message: 'handshake failed', about: '10.0.0.1', times: 3 });
    expect(errors.all.at(-1)).toMatchObject({ message: 'server certificate has expired' });
  });

  it('RecentErrors removes signatures and passwords from URLs', () => {
    const { errors } = logging();
    const url = 'https://me:hunter2@s3.example.com/b/k?X-Amz-Signature=abc&x=1';
    errors.warn('background work failed', { error: new Error(`PUT ${url} gave 500`) });
    expect(errors.all[0]?.why).toBe('PUT https://s3.example.com/b/k gave 500');
  });
});
