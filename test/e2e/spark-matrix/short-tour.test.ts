import { describe } from 'vitest';
import { tour } from './tour.js';
import { hiveVersions } from './versions.js';

describe.each(hiveVersions())('the basic writes of stock Spark %s', (_name, version) => {
  tour(version, () => undefined);
});
