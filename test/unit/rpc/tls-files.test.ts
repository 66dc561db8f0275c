import { X509Certificate } from 'node:crypto';
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { TlsConfig } from '../../../src/config/config.js';
import { problemsOfFiles } from '../../../src/rpc/server/identity-files.js';
import { TlsFiles } from '../../../src/rpc/server/tls-files.js';
import { RecordingLogger } from '../../support/recording-logger.js';
import { unmeasured } from '../../support/silent.js';
import { VirtualClock } from '../adapters/virtual-clock.js';

const dayMs = 24 * 60 * 60_000;
const certificates = 'test/e2e/daemon/tls';
const expiresMs = Date.parse(new X509Certificate(readFileSync(`${certificates}/server.pem`)).validTo);

/** A clock that starts `leftMs` before the test certificate expires. */
class LateClock extends VirtualClock {
  constructor(private readonly leftMs: number) {
    super();
  }

  override nowMs(): number {
    return expiresMs - this.leftMs + this.monotonicMs();
  }

  /** Drops short timers. Otherwise the file watcher would poll 43,200 times per simulated day. */
  override after(ms: number, run: () => void): () => void {
    return ms < 60_000 ? () => undefined : super.after(ms, run);
  }
}

let dir: string;
let config: TlsConfig;
let opened: TlsFiles | undefined;
let logger: RecordingLogger;

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'commitbridge-tls-'));
  config = {
    cert: join(dir, 'crt'),
    key: join(dir, 'key'),
    clientCa: join(dir, 'ca'),
    minVersion: '1.3',
  };
  logger = new RecordingLogger();
  put('server');
  copyFileSync(`${certificates}/ca.pem`, join(dir, 'ca'));
});
afterEach(() => {
  opened?.close();
  rmSync(dir, { recursive: true });
});

function put(name: string): void {
  copyFileSync(`${certificates}/${name}.pem`, config.cert);
  copyFileSync(`${certificates}/${name}.key`, config.key);
}

function open(clock: VirtualClock, gauges = new Map<string, number>()): TlsFiles {
  const metrics = { ...unmeasured, gauge: (name: string, value: number) => void gauges.set(name, value) };
  opened = new TlsFiles(config, { clock, logger, metrics });
  return opened;
}

describe('TlsFiles', () => {
  it('TlsFiles warns daily in the two weeks before the certificate expires, and exposes the expiry as a metric', async () => {
    const clock = new LateClock(16.5 * dayMs);
    const gauges = new Map<string, number>();
    open(clock, gauges);
    expect(Object.fromEntries(gauges)).toEqual({
      commitbridge_tls_certificate_expiry_timestamp_seconds: expiresMs / 1_000,
      commitbridge_tls_certificate_renewal_timestamp_seconds: (expiresMs - 14 * dayMs) / 1_000,
      commitbridge_secrets_last_reload_successful: 1,
    });
    await clock.advance(2 * dayMs);
    expect(logger.shown).toEqual([]);
    await clock.advance(14 * dayMs);
    expect(logger.shown).toEqual(
      Array.from({ length: 14 }, () => 'warn server certificate expires soon: renew it'),
    );
    await clock.advance(dayMs);
    expect(logger.shown.at(-1)).toBe('error server certificate has expired: clients refuse it');
  });

  it('TlsFiles keeps the previous certificate if the new one has expired', () => {
    const gauges = new Map<string, number>();
    const files = open(new VirtualClock(), gauges);
    const before = files.options;
    put('expired');
    files.readAgain();
    expect(files.options).toBe(before);
    expect(gauges.get('commitbridge_secrets_last_reload_successful')).toBe(0);
    expect(logger.lines).toMatchObject([
      {
        message: 'could not reload the certificates',
        error: { message: expect.stringContaining('expired on 2020-04-01T00:00:00.000Z') },
      },
    ]);
    put('renewed');
    files.readAgain();
    expect(gauges.get('commitbridge_secrets_last_reload_successful')).toBe(1);
    expect(files.options.cert).toEqual(readFileSync(`${certificates}/renewed.pem`, 'utf8'));
  });

  it('TlsFiles starts with an expired certificate, and picks up a valid one later', () => {
    put('expired');
    const files = open(new VirtualClock());
    expect(logger.shown).toEqual(['error server certificate has expired: clients refuse it']);
    put('server');
    files.readAgain();
    expect(logger.shown.at(-1)).toBe('info certificates reloaded');
  });

  it('TlsFiles reports an expired certificate to `commitbridge check`', () => {
    const listen = [{ kind: 'tcp', host: '127.0.0.1', port: 0 }] as const;
    const problems = () =>
      problemsOfFiles({ auth: { tokensFile: undefined, allLocalUsers: false }, tls: config, listen }, nowMs);
    const nowMs = new VirtualClock().nowMs();
    expect(problems()).toEqual([]);
    put('expired');
    expect(problems()).toEqual([
      `tls.cert, tls.key or tls.clientCa can't be used: ${config.cert} expired on 2020-04-01T00:00:00.000Z`,
    ]);
  });

  it.each([
    ['crt', 'PEM certificate'],
    ['key', 'unencrypted PEM private key'],
    ['ca', 'PEM certificate'],
  ])('TlsFiles names the %s file if it is empty, has no line breaks, or is in DER', (name, wanted) => {
    const path = join(dir, name);
    const pem = readFileSync(path, 'utf8');
    const der = Buffer.from(pem.replaceAll(/-----.*/g, ''), 'base64');
    for (const content of ['', pem.replaceAll('\n', ' '), der]) {
      writeFileSync(path, content);
      expect(() => open(new VirtualClock())).toThrow(`${path} contains no ${wanted}`);
    }
  });

  it.each(['crt', 'key', 'ca'])(
    'TlsFiles keeps the previous TLS settings if the %s file becomes empty',
    (name) => {
      const files = open(new VirtualClock());
      const before = files.options;
      writeFileSync(join(dir, name), '');
      files.readAgain();
      expect(logger.shown).toEqual(['error could not reload the certificates']);
      expect(files.options).toBe(before);
    },
  );
});
