import { afterAll, beforeAll, describe } from 'vitest';
import { Engines } from './engines.js';
import { flinkTests } from './flink.js';
import { pigFetchTest, pigTests } from './pig.js';
import { tezTests } from './tez.js';

let engines: Engines;
beforeAll(async () => {
  engines = await Engines.start();
});
afterAll(async () => {
  await engines.stop();
});

describe('Tez', () => {
  tezTests(() => engines);
});

describe('Pig on LocalJobRunner', () => {
  pigTests(() => engines, 'mapreduce');
});

describe('Pig on Tez', () => {
  pigTests(() => engines, 'tez_local');
});

// Pig remembers the default filesystem of this test, so its other tests come first.
describe('Pig without a job', () => {
  pigFetchTest(() => engines);
});

// Flink runs last. It closes each job's class loader, which breaks an S3A filesystem that the job has cached.
describe('Flink', () => {
  flinkTests(() => engines);
});
