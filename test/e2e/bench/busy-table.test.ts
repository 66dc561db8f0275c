import { expect, it, onTestFinished } from 'vitest';
import { thisCheckout } from '../../../bench/lib/builds.js';
import { Sink } from '../../../bench/lib/sink.js';
import { Application } from '../../../bench/reads/application.js';
import { BusyTable } from '../../../bench/reads/busy-table.js';
import { byDepth } from '../../../scripts/lib/depth.mjs';

it('queries of a busy table of 20,000 files see only whole jobs', { timeout: 1_800_000 }, async () => {
  const sink = await Sink.start();
  onTestFinished(() => sink.stop());
  const application = await Application.start(sink, thisCheckout, 4);
  onTestFinished(() => application.stop());
  const table = new BusyTable(application);
  const queries = byDepth(20, 100);
  const reads = (await table.read(queries)).filter(({ reader }) => reader === 'default');
  expect(reads.map(({ fault }) => fault)).toEqual(Array.from({ length: queries }, () => undefined));
  expect(table.ended.overwrite.length).toBeGreaterThan(1);
});
