import { describe, expect, it } from 'vitest';
import { tour } from './tour.js';
import { otherJdks } from './versions.js';

describe.each(otherJdks)('stock Spark $spark on JDK $jdk', (version) => {
  tour(version, (stage) => {
    it('tasks run on that JDK', async () => {
      const property = "java_method('java.lang.System', 'getProperty', 'java.specification.version')";
      const rows = await stage().sql(`select ${property} from range(1)`);
      expect(rows).toEqual([version.jdk === 8 ? '[1.8]' : `[${version.jdk}]`]);
    });
  });
});
