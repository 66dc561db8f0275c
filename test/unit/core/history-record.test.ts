import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { PackedList } from '../../../src/core/collections/packed-list.js';
import { historyKey, historyOfTable, parseHistoryKey } from '../../../src/core/history/layout.js';
import { decodeChangedFiles, decodePastJob, encodeHistory } from '../../../src/core/history/record.js';
import { parseToken } from '../../../src/core/ids.js';

const golden = (name: string): Buffer =>
  readFileSync(new URL(`../../golden/history-1/${name}`, import.meta.url));

it('the golden record of an overwrite is read, and written again with the same bytes', () => {
  const body = golden('overwrite.jsonl');
  const [job, files] = [decodePastJob(body, 'golden'), [...decodeChangedFiles(body, 'golden')]];
  expect(job).toMatchObject({ token: 'job-1', followsDeletion: true, applicationId: 'app-7', files: 3 });
  expect(files[2]).toEqual({
    change: 'deleted',
    path: 'day=1/c',
    etag: '"e2"',
    modifiedMs: 1_767_000_000_000,
  });
  expect(Buffer.from(encodeHistory(job, PackedList.of(files)))).toEqual(body);
});

it('the golden record with compressed lines is read', () => {
  const body = golden('undo-rolled-back.jsonl');
  expect(body.toString()).toContain('"deflated"');
  expect(decodePastJob(body, 'golden').undo).toEqual({ of: 'job-1', by: 'olga', freesKey: 'orders/é' });
  expect([...decodeChangedFiles(body, 'golden')].at(499)).toMatchObject({ path: 'part-499', size: 499 });
});

it('a record is rejected if it lacks a line or has a later format', () => {
  const text = golden('overwrite.jsonl').toString();
  for (const body of [text.replace(/.*\n$/, ''), text.replace('history/1', 'history/2')])
    expect(() => [...decodeChangedFiles(Buffer.from(body), 'golden')]).toThrow('cannot be used');
});

it('the keys are the golden ones', () => {
  const staging = '.commitbridge/jobs';
  const table = { scheme: 's3', bucket: 'lake', key: 'tables/日本' };
  const name = { token: parseToken('job-1'), jobAttempt: 0, decidedMs: Date.parse('2026-01-02T03:05:05Z') };
  const keys = [false, true].map((isDeep) => historyKey(historyOfTable(staging, table, isDeep), name));
  expect(`${keys.join('\n')}\n`).toBe(golden('keys.txt').toString());
  expect(parseHistoryKey(staging, keys[0]!)).toEqual(name);
  expect(parseHistoryKey(staging, `${keys[0]}.tmp`)).toBeUndefined();
});
