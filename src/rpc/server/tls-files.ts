import { X509Certificate } from 'node:crypto';
import { createSecureContext, type SecureContextOptions, type SecureVersion } from 'node:tls';
import type { TlsConfig } from '../../config/config.js';
import { readCertificates, readPrivateKey } from '../../adapters/system/pem-files.js';
import { versionOf, watchFiles } from '../../adapters/system/watched-files.js';
import type { Clock } from '../../ports/clock.js';
import type { Logger } from '../../ports/logger.js';
import type { Metrics } from '../../ports/metrics.js';
import { recordReloadResult } from './last-reload.js';

const dayMs = 24 * 60 * 60_000;
/**
 * Warn about expiry when 20% of a certificate's lifetime is left, but at most 14 days ahead. Tools normally
 * renew when a third is left, so by then the renewal has failed.
 */
const maxNoticeMs = 14 * dayMs;
const noticeFraction = 0.2;

export interface TlsFilesDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

/** The result of one read of the TLS files. */
interface TlsContext {
  readonly options: SecureContextOptions;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
}

/** Holds the daemon's certificate and the client CAs, and reloads them when their files change. */
export class TlsFiles {
  private context: TlsContext;
  private readonly listeners: ((options: SecureContextOptions) => void)[] = [];
  private readonly stopWatching: () => void;
  private cancelExpiryCheck = (): void => undefined;

  /**
   * Throws if the files are unusable at startup. If a later reload fails, it is logged and the previous files
   * stay in use.
   */
  constructor(
    readonly config: TlsConfig,
    private readonly deps: TlsFilesDeps,
  ) {
    const files = filesOf(config);
    const version = versionOf(...files);
    this.context = readTls(config);
    recordReloadResult(deps.metrics, 'certificates', true);
    this.checkExpiry();
    this.stopWatching = watchFiles(files, version, deps.clock, () => {
      this.readAgain();
    });
  }

  get options(): SecureContextOptions {
    return this.context.options;
  }

  onChange(use: (options: SecureContextOptions) => void): void {
    this.listeners.push(use);
  }

  readAgain(): void {
    const { config, deps } = this;
    const files = filesOf(config);
    try {
      const context = readTls(config);
      if (context.notAfterMs <= deps.clock.nowMs() && context.notAfterMs < this.context.notAfterMs) {
        throw new Error(`${config.cert} expired on ${dateOf(context)}: still using the previous certificate`);
      }
      this.context = context;
      for (const use of this.listeners) use(context.options);
      deps.logger.info('certificates reloaded', { files, expires: dateOf(context) });
    } catch (error) {
      deps.logger.error('could not reload the certificates', { files, error });
      recordReloadResult(deps.metrics, 'certificates', false);
      return;
    }
    recordReloadResult(deps.metrics, 'certificates', true);
    this.checkExpiry();
  }

  close(): void {
    this.stopWatching();
    this.cancelExpiryCheck();
  }

  /**
   * Logs a warning or an error if the certificate is near or past its expiry, and schedules the next check
   * within a day.
   */
  private checkExpiry(): void {
    const { clock, logger, metrics } = this.deps;
    const { notBeforeMs, notAfterMs } = this.context;
    metrics.gauge('commitbridge_tls_certificate_expiry_timestamp_seconds', notAfterMs / 1_000);
    const nowMs = clock.nowMs();
    const noticeMs = notAfterMs - Math.min(maxNoticeMs, noticeFraction * (notAfterMs - notBeforeMs));
    metrics.gauge('commitbridge_tls_certificate_renewal_timestamp_seconds', noticeMs / 1_000);
    const fields = { file: this.config.cert, expires: dateOf(this.context) };
    if (nowMs >= notAfterMs) logger.error('server certificate has expired: clients refuse it', fields);
    else if (nowMs >= noticeMs) logger.warn('server certificate expires soon: renew it', fields);
    const next = Math.min(...[noticeMs, notAfterMs, nowMs + dayMs].filter((ms) => ms > nowMs));
    this.cancelExpiryCheck();
    this.cancelExpiryCheck = clock.after(next - nowMs, () => {
      this.checkExpiry();
    });
  }
}

function filesOf({ cert, key, clientCa }: TlsConfig): string[] {
  return [cert, key, ...(clientCa === undefined ? [] : [clientCa])];
}

function dateOf({ notAfterMs }: Pick<TlsContext, 'notAfterMs'>): string {
  return new Date(notAfterMs).toISOString();
}

/** Reads the TLS files. Throws if one is missing or if the key does not match the certificate. */
export function readTls({ cert, key, clientCa, minVersion }: TlsConfig): TlsContext {
  const chain = readCertificates(cert);
  const options: SecureContextOptions = {
    cert: chain,
    key: readPrivateKey(key),
    minVersion: `TLSv${minVersion}` satisfies SecureVersion,
    ...(clientCa === undefined ? {} : { ca: readCertificates(clientCa) }),
  };
  // Creating a context validates the files now, instead of at the first handshake.
  createSecureContext(options);
  // The first certificate of a chain is the daemon's own.
  const { validFrom, validTo } = new X509Certificate(chain);
  return { options, notBeforeMs: Date.parse(validFrom), notAfterMs: Date.parse(validTo) };
}
