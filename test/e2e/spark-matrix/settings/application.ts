import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { vi } from 'vitest';
import { bundleJar } from '../../../support/java/bundle-jar.js';
import { patienceMs } from '../../../support/patience.js';
import { freePort, listens, runTool, smallJvm } from '../../../support/servers/index.js';
import { PipSpark, type PipSparkVersion } from '../../../support/spark/pip-spark.js';

export interface Application {
  /** Calls a method of application.py, and rejects with the text of its exception. */
  call(method: string, ...args: unknown[]): Promise<unknown>;
  stop(): Promise<void>;
}

/** @param authority a PEM file, which becomes the JVM's truststore. */
export async function startApplication(version: PipSparkVersion, authority: string): Promise<Application> {
  const home = await mkdtemp(join(tmpdir(), 'commitbridge-truststore-'));
  const truststore = join(home, 'truststore');
  const store = ['-keystore', truststore, '-storetype', 'JKS', '-storepass', 'unused'];
  await runTool('keytool', ['-importcert', '-noprompt', '-file', authority, ...store], {
    purpose: 'a truststore',
  });
  const defaults = {
    'spark.master': 'local[1]',
    'spark.ui.enabled': 'false',
    'spark.driver.host': '127.0.0.1',
    'spark.sql.extensions': 'io.commitbridge.spark.BridgeSessionCheck',
    'spark.sql.streaming.pollingDelay': '200ms',
    'spark.driver.extraJavaOptions': `${smallJvm.join(' ')} -Djavax.net.ssl.trustStore=${truststore}`,
  };
  const spark = await PipSpark.create(version, defaults, [bundleJar]);
  const port = await freePort();
  const ended = spark.program(join(import.meta.dirname, 'application.py'), [String(port)], {
    AWS_EC2_METADATA_DISABLED: 'true',
  });
  await Promise.race([ended, vi.waitUntil(() => listens(port), { timeout: patienceMs })]);
  const call = async (...request: unknown[]): Promise<unknown> => {
    const response = await fetch(`http://127.0.0.1:${port}`, {
      method: 'POST',
      body: JSON.stringify(request),
    });
    if (!response.ok) throw new Error(await response.text());
    return response.json();
  };
  return {
    call,
    async stop() {
      await call('end');
      await ended;
      await Promise.all([spark.remove(), rm(home, { recursive: true })]);
    },
  };
}
