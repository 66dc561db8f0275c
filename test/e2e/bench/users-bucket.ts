import { onTestFinished } from 'vitest';
import { Observer, StoreReader } from '../../support/observer/index.js';
import { startVersityGw } from '../../support/servers/index.js';

/** A bucket with other programs' data next to `team/tmp/`, behind an observer, and the variables that reach it. */
export async function startUsersBucket() {
  const server = await startVersityGw();
  const reader = new StoreReader(server, 'lake');
  const observer = await Observer.start({ endpoint: server.endpoint });
  onTestFinished(async () => {
    reader.close();
    await observer.stop();
    await server.stop();
  });
  await reader.createBucket();
  for (const key of ['team/tmp/notes.txt', 'team/tmp/commitbridge-bench-0/part-0', 'team/table/part-0']) {
    await reader.putObject(key);
    await reader.openUpload(`${key}.next`);
  }
  const contents = async (): Promise<string[]> =>
    [...(await reader.listObjects()), ...(await reader.listUploads())].map(({ key }) => key);
  const env = {
    AWS_ENDPOINT_URL: observer.endpoint,
    AWS_REGION: server.region,
    AWS_ACCESS_KEY_ID: server.accessKey,
    AWS_SECRET_ACCESS_KEY: server.secretKey,
    AWS_EC2_METADATA_DISABLED: 'true',
  };
  return { reader, observer, contents, env };
}
