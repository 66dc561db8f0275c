// Starts Azurite and the fake S3, GCS and OSS servers, and prints a destination and fsspec's storage options for each.
import { account, accountKey, container } from '../support/azure/account.js';
import { startAzurite } from '../support/azure/azurite.js';
import { GcsDouble } from '../support/gcs-double/gcs-double.js';
import { OssDouble } from '../support/oss-double/oss-double.js';
import { prefixPolicy, S3Double } from '../support/s3-double/index.js';

const [azurite, gcs, oss, s3] = await Promise.all([
  startAzurite(),
  GcsDouble.start(),
  OssDouble.start({ buckets: ['lake'] }),
  S3Double.start({ buckets: ['lake'], policy: prefixPolicy('lake', 'team/') }),
]);
const { hmac } = gcs.identity;
const stores = {
  's3://lake/team/table': {
    key: s3.accessKey,
    secret: s3.secretKey,
    endpoint_url: s3.endpoint,
    client_kwargs: { region_name: s3.region },
  },
  [`abfs://${container}/table`]: {
    connection_string: `AccountName=${account};AccountKey=${accountKey};BlobEndpoint=${azurite.endpoint}/${account};`,
  },
  'gs://lake/table': { key: hmac.accessKeyId, secret: hmac.secretAccessKey, endpoint_url: gcs.endpoint },
  'oss://lake/table': {
    key: oss.accessKey.accessKeyId,
    secret: oss.accessKey.accessKeySecret,
    endpoint: oss.endpoint,
    region: oss.region,
  },
};
process.stdout.write(`${JSON.stringify(stores)}\n`);

// The test holds the other end of this pipe, so the servers end with it.
process.stdin.resume().once('end', () => void azurite.stop().then(() => process.exit()));
