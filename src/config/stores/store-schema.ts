import * as z from 'zod';
import { presignPrice } from '../../core/text/advice.js';
import { duration, flag, integer, oneOf, path, secret, section, size, text } from '../values.js';

const capabilities = section(
  'Overrides the capabilities that are assumed for this type of store. The daemon probes the first nine keys in the staging ' +
    'root, and `commitbridge check` shows the result. For those keys, a configured value applies only if the probe gets no response.',
  {
    conditionalPut: flag(
      'PUT can be made to fail if the key exists. A staging root requires this.',
    ).optional(),
    conditionalOverwrite: flag('PUT honours If-Match.').optional(),
    conditionalComplete: flag('CompleteMultipartUpload can be made to fail if the key exists.').optional(),
    conditionalDelete: flag('DELETE honours If-Match.').optional(),
    conditionalDeleteMany: flag(
      'A presigned DeleteObjects request honours the ETag of each object. Large overwrites then delete old files in batches.',
    ).optional(),
    equalParts: flag('All parts but the last must have the same size, as on Cloudflare R2.').optional(),
    partsNeedMd5: flag(
      'A part must carry Content-MD5, as in a bucket with Object Lock and a default retention. Executors then compute it.',
    ).optional(),
    listUploadsByPrefix: flag('ListMultipartUploads lists by prefix, not by exact key only.').optional(),
    seekableListing: flag(
      'Listings are sorted by the bytes of the keys. If false, a commit to a directory of over 1,000 objects sends a HEAD per file.',
    ).optional(),
    dearConditionalComplete: flag(
      'Conditional CompleteMultipartUpload is slow or rate-limited, so only jobs in conflict mode `fail` use it.',
    ).optional(),
    presign: flag(`Presigned URLs work. If false, parts go through the daemon. ${presignPrice}.`).optional(),
    verifiesPartMd5: flag(
      'Each signed part has a checksum, so that the store rejects a damaged one: a CRC-32 if the store verifies that, or else an MD5. True by default for `s3`. False saves the clients’ CPU time, and leaves such parts unchecked.',
    ).optional(),
    emptyParts: flag('The store accepts a part of 0 bytes.').optional(),
    minPart: size('1B', '5GiB', 'Minimum size of every part but the last.').optional(),
    maxPart: size('1MiB', '50GiB', 'Maximum size of a part.').optional(),
    maxParts: integer(1, 100_000, 'Maximum number of parts per upload.').optional(),
    maxObject: size('1MiB', '50TiB', 'Maximum size of an object.').optional(),
    maxKey: size('64B', '64KiB', 'Maximum length of a key, in UTF-8 bytes.').optional(),
  },
);

export const storeName = z
  .string()
  .regex(/^[a-z][a-z0-9-]*$/, 'is not a valid store name: it must match [a-z][a-z0-9-]*');

export const store = section('One store: an endpoint with one set of credentials.', {
  type: oneOf(
    ['s3', 'oss', 'gcs', 'azure', 'file', 'memory'],
    'The kind of store. `azure` is one storage account. `file` is the file system of the daemon’s machine. `memory` is for experiments: it accepts only inline files (`upload.inlineLimit`), other commands cannot see its jobs, and its data is lost at exit.',
  ),
  endpoint: text(
    'URL of the store, such as `https://minio.example.com:9000` or `https://oss-cn-hangzhou.aliyuncs.com`. ' +
      "Default: the provider's endpoint, based on `region` for AWS and OSS, and on the account for Azure. " +
      'For `s3`, AWS_ENDPOINT_URL or the `endpoint_url` of the AWS profile comes first.',
  ).optional(),
  region: text(
    'Region that requests are signed for. Default for `s3`: AWS_REGION, AWS_DEFAULT_REGION, the region of ' +
      'the AWS profile, or `us-east-1`. If S3 reports that a bucket is in another region, requests go there. ' +
      'Default for `oss`: the region in `endpoint` or in the roots’ URIs, or OSS_REGION.',
  ).optional(),
  pathStyle: flag(
    'Address buckets as `endpoint/bucket`. Default: true for `s3` with a custom endpoint, otherwise false. ' +
      'The AWS profile’s `addressing_style` overrides that default for the endpoint that the AWS CLI would use. The ' +
      'real OSS service rejects this style. For `azure` it means `endpoint/account/container`, which the ' +
      'emulator needs.',
  ).optional(),
  internal: flag("`oss`: use the region's endpoint on Aliyun's internal network. Default: false.").optional(),
  cname: flag('`oss`: `endpoint` is a custom domain that is bound to the bucket. Default: false.').optional(),
  signature: oneOf(['v1', 'v4'], '`oss`: version of the request signature. Default: `v4`.').optional(),
  client: oneOf(
    ['fast', 'sdk'],
    '`s3` and `oss`: with `sdk`, the official SDK builds and signs every request. That takes more CPU time. Use it if the store rejects the built-in signer. Default: `fast`.',
  ).optional(),
  maxConnections: integer(
    1,
    10_000,
    'Maximum number of connections to the store. Parts that go through the daemon have a separate limit of the same size, and the heartbeats of commits do not count. Keep it above `limits.completeConcurrency`, so that a commit leaves connections for other calls. On Linux, a low `ulimit -n` reduces it.',
  ).prefault(384),
  caFile: path(
    'PEM file with CA certificates to trust for `endpoint`, in addition to the public ones. It is reloaded ' +
      'when it changes. Executors upload parts directly to the store, so their JVM truststores need these ' +
      'certificates too. Default: the files in SSL_CERT_FILE, REQUESTS_CA_BUNDLE, CURL_CA_BUNDLE and ' +
      'NODE_EXTRA_CA_CERTS; for `s3` also AWS_CA_BUNDLE or the profile’s `ca_bundle`, and for `gcs` ' +
      'CLOUDSDK_CORE_CUSTOM_CA_CERTS_FILE. The libraries that get credentials for `gcs`, `azure` and `oss` read ' +
      'only NODE_EXTRA_CA_CERTS.',
  ).optional(),
  proxy: section(
    'HTTP proxy between the daemon and the store. Requests for credentials also use it, at least if ' +
      'they cannot connect otherwise. Executors use their own JVM settings (`-Dhttps.proxyHost`, ' +
      '`-Dhttps.proxyPort`), and then the proxy of their Hadoop connector.',
    {
      url: text(
        'URL of the proxy, such as `http://proxy.example.com:3128`. Default: no proxy; requests to the store ignore HTTPS_PROXY.',
      ).optional(),
      username: text('User name for the proxy.').optional(),
      password: secret('Password for the proxy.').optional(),
      passwordFile: path('File that holds `password`.').optional(),
    },
  ),
  credentials: section(
    'Set either `accessKeyId` and `secretAccessKey`, or `file`. For `gcs` these keys are HMAC keys, and ' +
      "`azure` uses `accountKey` instead. If nothing is set, `s3` uses the AWS SDK's default chain " +
      '(environment, shared files, container or instance role), `gcs` uses Application Default Credentials, ' +
      'and `azure` uses a Microsoft Entra ID identity. `oss` then tries OSS_ACCESS_KEY_ID, ' +
      'OSS_ACCESS_KEY_SECRET and OSS_SESSION_TOKEN or OSS_SECURITY_TOKEN; next ALIBABA_CLOUD_ACCESS_KEY_ID, ' +
      "ALIBABA_CLOUD_ACCESS_KEY_SECRET and ALIBABA_CLOUD_SECURITY_TOKEN; then the pod's RAM role on ACK " +
      '(RRSA); and finally the role of the ECS instance.',
    {
      accessKeyId: text('Access key id.').optional(),
      // The content of each `…File` key is copied to its secret before the schema validates the values.
      secretAccessKey: secret('Secret access key.').optional(),
      secretAccessKeyFile: path('File that holds `secretAccessKey`.').optional(),
      accountKey: secret('`azure`: key of the storage account.').optional(),
      accountKeyFile: path('File that holds `accountKey`.').optional(),
      sessionToken: secret('Session token of temporary credentials.').optional(),
      sessionTokenFile: path('File that holds `sessionToken`.').optional(),
      file: path(
        'File with rotating credentials, reloaded when it changes. `s3`: JSON in the `credential_process` format ' +
          '(AccessKeyId, SecretAccessKey, SessionToken, Expiration), or an AWS shared credentials file. `oss`: ' +
          'JSON in the format of an STS response (AccessKeyId, AccessKeySecret, SecurityToken, Expiration), or an ' +
          'ossutil configuration file. `gcs`: JSON in the GOOGLE_APPLICATION_CREDENTIALS format, reloaded when its ' +
          'key is rejected.',
      ).optional(),
      profile: text(
        "Profile to use. With `file`, the profile must contain keys, and the default is `default` or the file's " +
          'only profile. Without `file`, it is read from the AWS shared files and may also use a role or single ' +
          'sign-on.',
      ).optional(),
      instanceRole: text(
        '`oss`: the RAM role of this ECS instance, used instead of keys, or `*` for whichever role it has. Default: ' +
          'ALIBABA_CLOUD_ECS_METADATA, or else `*` on ECS unless ALIBABA_CLOUD_ECS_METADATA_DISABLED is `true`.',
      ).optional(),
      sts: section(
        'Assume a role using the credentials above, and renew the session before it expires. For `oss`, those ' +
          'credentials must be a long-term key, without `sessionToken` or OSS_SESSION_TOKEN.',
        {
          roleArn: text(
            'ARN of the role, such as `arn:aws:iam::123456789012:role/commitbridge` or ' +
              '`acs:ram::1234567890:role/commitbridge`. Set it to enable this section.',
          ).optional(),
          sessionName: text('Name of the session, for audits.').prefault('commitbridge'),
          duration: duration(
            '15m',
            '12h',
            "Lifetime of each session. The role's own maximum also applies.",
          ).prefault('1h'),
          endpoint: text(
            'URL or host of STS. Default: for `s3`, AWS_ENDPOINT_URL_STS or the endpoint that the AWS SDK chooses; for `oss`, ALIBABA_CLOUD_STS_ENDPOINT, ' +
              'the endpoint that `region` and ALIBABA_CLOUD_VPC_ENDPOINT_ENABLED select, or `https://sts.aliyuncs.com`.',
          ).optional(),
          region: text(
            "Region of STS. Default: for `s3`, the store's region; for `oss`, ALIBABA_CLOUD_STS_REGION.",
          ).optional(),
          externalId: text(
            '`s3`: external ID, which some roles require for cross-account access.',
          ).optional(),
        },
      ),
    },
  ),
  encryption: section('Server-side encryption, with keys that the provider manages.', {
    mode: oneOf(
      ['AES256', 'aws:kms', 'aws:kms:dsse', 'KMS', 'SM4', 'KMS:SM4'],
      'Encryption to request for each object. `aws:kms` and `aws:kms:dsse` (dual-layer) are for S3. `KMS`, ' +
        "`SM4` and `KMS:SM4` are for OSS. Default: the bucket's setting.",
    ).optional(),
    kmsKeyId: text(
      "ID of the KMS key. Default: the account's default key. For `gcs`, set a Cloud KMS key and no `mode`.",
    ).optional(),
    context: text(
      '`s3`: encryption context for `aws:kms` and `aws:kms:dsse`, as JSON in quotes: `\'{"department":"finance"}\'`.',
    ).optional(),
  }),
  storageClass: text(
    'Storage class of output files, or their access tier on Azure. Job state and `_SUCCESS` always use the ' +
      "store's default class, so that they stay readable. Default: the store's default class.",
  ).optional(),
  acl: oneOf(
    [
      ...(['private', 'public-read', 'public-read-write', 'authenticated-read', 'aws-exec-read'] as const),
      ...(['bucket-owner-read', 'bucket-owner-full-control'] as const),
    ],
    '`s3`: canned ACL of each object. Buckets in other accounts may require `bucket-owner-full-control`. Default: no ACL is sent.',
  ).optional(),
  requesterPays: flag('Agree to pay for requests to Requester Pays buckets.').prefault(false),
  userProject: text('`gcs`: the project that pays for requests, used instead of `requesterPays`.').optional(),
  fsync: flag(
    '`file`: flush files and directories to disk before responding to a call. Default: true.',
  ).optional(),
  capabilities,
});
