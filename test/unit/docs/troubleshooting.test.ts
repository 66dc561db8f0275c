import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { ErrorReason } from '../../../src/rpc/generated/commitbridge/v1/ErrorReason.js';

const read = (path: string): string => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');

const page = read('docs/tasks/troubleshooting.md');

const protocolReasons = Object.keys(ErrorReason)
  .map((name) => name.replace('ERROR_REASON_', ''))
  .filter((reason) => reason !== 'UNSPECIFIED');

const exception = read('java-shim/client/src/main/java/io/commitbridge/CommitbridgeException.java');
const jarReasons = [...exception.matchAll(/public static final String \w+ = "(\w+)"/g)].map(
  ([, reason]) => reason,
);

const sections = [...page.matchAll(/^### (\S+)\n([^#].*?)?(?=^#|(?!.))/gms)].map(([, reason, text = '']) => ({
  reason,
  text: text.trim(),
}));

describe('docs/tasks/troubleshooting.md', () => {
  it('docs/tasks/troubleshooting.md has one section per error reason of the protocol and the jar, in alphabetical order', () => {
    expect(sections.map(({ reason }) => reason)).toEqual(
      [...protocolReasons, ...jarReasons, 'OUTCOME_UNKNOWN'].toSorted(),
    );
  });

  it('docs/tasks/troubleshooting.md has no empty section', () => {
    expect(sections.filter(({ text }) => text === '')).toEqual([]);
  });
});
