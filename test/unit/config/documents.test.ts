import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { loadConfig } from '../../../src/config/load.js';
import { renderConfigDocs } from '../../../src/config/print.js';

describe('deploy/config.example.yaml', () => {
  it('deploy/config.example.yaml is a valid configuration', () => {
    const file = fileURLToPath(new URL('../../../deploy/config.example.yaml', import.meta.url));
    const { config } = loadConfig({ file });
    expect(config.roots[0]?.uri).toBe('s3a://example-warehouse/tables');
  });
});

describe('renderConfigDocs', () => {
  it('the generated configuration reference shows each key’s type, default and description', () => {
    expect(renderConfigDocs()).toContain(
      '- **`log.level`** (debug | info | warn | error; default `info`). Minimum level to log.',
    );
  });

  it('the generated configuration reference includes the nested keys of stores and roots', () => {
    const text = renderConfigDocs();
    expect(text).toContain('- **`stores.NAME.credentials.secretAccessKeyFile`** (');
    expect(text).toContain('- **`roots[].staging`** (');
  });
});
