import { expect, it, vi } from 'vitest';
import { silent } from '../../support/silent.js';
import { S3Scene, startDouble, written } from '../s3-scene.js';

it.each([
  [true, [expect.stringContaining('ExpiredObjectDeleteMarker')]],
  [false, []],
])('a daemon names the missing lifecycle rule once (versioned bucket: %s)', async (versioned, expected) => {
  const scene = new S3Scene(await startDouble({ versioned }));
  // The second daemon finds the results of the first one's probe.
  for (const daemon of [1, 2]) {
    const warn = vi.fn();
    const newJob = await scene.serve({ ...silent, warn });
    for (const job of [1, 2]) await (await written(newJob(), { [`${daemon}-${job}`]: 'row' })).commit();
    expect(warn.mock.calls.map(([, fields]) => (fields as { why: string }).why)).toEqual(expected);
  }
});
