import { afterAll, beforeAll, describe } from 'vitest';
import { Lab } from './differential/lab.js';
import { chosenMetastore } from './differential/metastore.js';
import { oddTables } from './differential/odd-tables.js';
import { overwrittenTables, pairs } from './differential/overwritten-tables.js';
import { hiveVersions } from './versions.js';

const metastore = chosenMetastore();

describe.each(hiveVersions())(`saveAsTable on Spark %s with the ${metastore} metastore`, (_name, version) => {
  let lab: Lab;
  beforeAll(async () => {
    lab = await Lab.start(version, metastore, false);
  });
  afterAll(() => lab.stop());

  overwrittenTables(() => lab, Object.keys(pairs));
  oddTables(() => lab, metastore);
});
