import { afterAll, beforeAll, describe } from 'vitest';
import { Engines } from './engines.js';
import { pigTests } from './pig.js';

// On YARN, all STOREs of a job have the same token. LocalJobRunner's tokens include the destination.
describe('Pig on YARN', () => {
  let engines: Engines;
  beforeAll(async () => {
    engines = await Engines.start({ cluster: true });
  });
  afterAll(async () => {
    await engines.stop();
  });

  pigTests(() => engines, 'mapreduce');
});
