import { afterAll, beforeAll, describe } from 'vitest';
import { byDepth } from '../../../scripts/lib/depth.mjs';
import { keyedPrograms } from './pyspark/keyed-programs.js';
import { Notebook, withHive } from './pyspark/notebook.js';
import { pipVersions } from './versions.js';

describe.each(pipVersions())(
  'PySpark %s with a metastore, with keys and on stock Spark',
  (_name, version) => {
    const notebook = new Notebook();
    beforeAll(() => notebook.start(version, withHive));
    afterAll(() => notebook.stop());

    keyedPrograms(notebook, { count: byDepth(12, 100), hasMetastore: true });
  },
);
