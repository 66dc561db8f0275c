import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { ConfigError } from '../../../src/config/config.js';
import { fixedKeys, keyAt } from '../../../src/config/keys.js';
import { loadConfig } from '../../../src/config/load.js';
import { renderConfigDocs } from '../../../src/config/print.js';

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'commitbridge-quotes-'));
});
afterEach(() => {
  rmSync(dir, { recursive: true });
});

function load(store: string, more = '') {
  const file = join(dir, 'config.yaml');
  const roots = 'roots:\n  - {uri: s3a://bucket/tables, store: main}\n';
  writeFileSync(file, `stores:\n  main: {type: s3, ${store}}\n${roots}${more}`);
  return loadConfig({ file }).config.stores.get('main')!;
}

function problemsOf(store: string, more?: string): readonly string[] {
  try {
    load(store, more);
  } catch (error) {
    if (error instanceof ConfigError) return error.problems;
    throw error;
  }
  return [];
}

/** The dotted names of all keys whose value is a file path, including the keys of a store. */
const paths = [
  ...fixedKeys(),
  ...fixedKeys(keyAt(['stores', 'main'])).map(([path, key]) => [['stores', 'main', ...path], key] as const),
]
  .filter(([, { takes }]) => takes === 'path')
  .map(([path]) => path.join('.'));

describe('a Windows path in double quotes', () => {
  it.each(paths)(
    'a double-quoted Windows path in the YAML setting %s is rejected with advice to use single quotes',
    (path) => {
      const nested = path
        .split('.')
        .reduceRight<unknown>((value, key) => ({ [key]: value }), 'C:\temp\new.key');
      const file = join(dir, 'config.yaml');
      // JSON escapes the tab and the newline, so the file contains "C:\temp\new.key" as a user would type it.
      writeFileSync(file, JSON.stringify(nested));
      expect(() => loadConfig({ file })).toThrow(
        `${path} (config.yaml line 1) must be a path without control characters: in double quotes YAML reads \\t as a tab and ` +
          '\\n as a newline, so use single quotes, not "C:\\temp\\new.key".',
      );
    },
  );

  it('a double-quoted Windows path that causes a YAML syntax error gets advice to use single quotes', () => {
    expect(problemsOf('caFile: "C:\\Data\\ca.pem"')[0]).toMatch(
      /^config\.yaml line 2 is not valid YAML: Invalid escape sequence\. .* put a path in single quotes\.$/,
    );
  });

  it('a single-quoted Windows path in YAML is read unchanged', () => {
    expect(load("caFile: '/C:\\temp\\new.key'").caFile).toBe('/C:\\temp\\new.key');
  });
});

describe('an unquoted string that YAML reads as another type', () => {
  const needs = (path: string, kind: string) =>
    `${path} must be a string: put it in quotes, or YAML reads it as ${kind}.`;
  const credentials = 'stores.main.credentials';

  it.each([
    ['accessKeyId: A, secretAccessKey: 12345', 'secretAccessKey', 'a number'],
    ['accessKeyId: 123456789012, secretAccessKey: s', 'accessKeyId', 'a number'],
    ['accessKeyId: A, secretAccessKey: true', 'secretAccessKey', 'true or false'],
    ['accessKeyId: A, secretAccessKeyFile: 7', 'secretAccessKeyFile', 'a number'],
    ['file: 7', 'file', 'a number'],
    ['sts: {roleArn: r, externalId: 0123}', 'sts.externalId', 'a number'],
  ])(
    'an unquoted value that YAML does not read as a string is rejected without being printed: {%s}',
    (given, key, kind) => {
      expect(problemsOf(`credentials: {${given}}`)).toEqual([
        needs(`${credentials}.${key} (config.yaml line 2)`, kind),
      ]);
    },
  );

  it('an unquoted list item is rejected if YAML does not read it as a string', () => {
    expect(problemsOf('', 'listen: [7420]\n')).toEqual([needs('listen[0] (config.yaml line 5)', 'a number')]);
  });

  const context = (text: string) => `encryption: {mode: "aws:kms", context: ${text}}`;

  it('unquoted JSON in a string setting is rejected, because YAML reads it as a map', () => {
    expect(problemsOf(context('{"department":"finance"}'))).toEqual([
      needs('stores.main.encryption.context (config.yaml line 2)', 'a map'),
    ]);
  });

  it('the quoted JSON example in the configuration docs loads as a string', () => {
    const [, copied = ''] = /as JSON in quotes: `(.*?)`/.exec(renderConfigDocs()) ?? [];
    expect(load(context(copied))).toMatchObject({ encryption: { context: '{"department":"finance"}' } });
  });
});
