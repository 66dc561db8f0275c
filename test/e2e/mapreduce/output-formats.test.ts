import { afterAll, beforeAll, describe, it } from 'vitest';
import { formats, writesFormat } from './outputs.js';
import { Stage } from './stage.js';
import { versions } from './versions.js';

describe.each(versions())('the output formats of Hadoop %s, on LocalJobRunner', (version) => {
  let stage: Stage;
  beforeAll(async () => {
    stage = await Stage.start({ version });
  });
  afterAll(() => stage.stop());

  it.each(formats)('%s API: the %s output format writes every row', async (api, format) => {
    await writesFormat(stage, api, format, `formats/${api}/${format}`);
  });
});
