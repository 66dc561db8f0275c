import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { contextOfCaFile } from '../../../../src/adapters/http/http1/authorities.js';

it('the trusted CA certificates are reloaded when their file is rewritten, but kept if it is emptied or removed', () => {
  const dir = mkdtempSync(join(tmpdir(), 'commitbridge-ca-'));
  onTestFinished(() => {
    rmSync(dir, { recursive: true });
  });
  const path = join(dir, 'ca.pem');
  expect(() => contextOfCaFile(path)).toThrow("stores.NAME.caFile can't be used: ENOENT");
  copyFileSync('test/e2e/daemon/tls/ca.pem', path);
  const first = contextOfCaFile(path);
  writeFileSync(path, '');
  expect(contextOfCaFile(path)).toBe(first);
  rmSync(path);
  expect(contextOfCaFile(path)).toBe(first);
  copyFileSync('test/e2e/daemon/tls/stranger.pem', path);
  expect(contextOfCaFile(path)).not.toBe(first);
});
