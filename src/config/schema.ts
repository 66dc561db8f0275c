import * as z from 'zod';
import { duration, flag, integer, oneOf, path, secret, section, size, text } from './values.js';

const capabilities = section(
  'What the store can do, where it differs from what the type is known for. The first seven the daemon finds out by itself, in ' +
    'the staging root, and goes by what it finds; `commitbridge check` shows it. They count only where the store gives no answer.',
  {
    conditionalPut: flag('PUT can be limited to absent keys. A staging root needs it.').optional(),
    conditionalOverwrite: flag('PUT honours If-Match.').optional(),
    conditionalComplete: flag('CompleteMultipartUpload can be limited to absent keys.').optional(),
    conditionalDelete: flag('DELETE honours If-Match.').optional(),
    equalParts: flag('All parts but the last must have one size, as on Cloudflare R2.').optional(),
    partsNeedMd5: flag(
      'A part must carry Content-MD5, as in a bucket with Object Lock and a default retention: executors then compute it.',
    ).optional(),
    listUploadsByPrefix: flag('ListMultipartUploads lists by prefix, not by exact key only.').optional(),
    dearConditionalComplete: flag(
      'Conditional Completes are so slow or so limited that only jobs in conflict mode `fail` ask for them.',
    ).optional(),
    presign: flag('Presigned URLs work. Without them parts go through the daemon.').optional(),
    emptyParts: flag('A part of 0 bytes is taken.').optional(),
    minPart: size('1B', '5GiB', 'Least size of every part but the last.').optional(),
    maxPart: size('1MiB', '50GiB', 'Greatest size of a part.').optional(),
    maxParts: integer(1, 100_000, 'Parts in an upload at most.').optional(),
    maxObject: size('1MiB', '50TiB', 'Greatest size of an object.').optional(),
    maxKey: size('64B', '64KiB', 'Longest key, in bytes of UTF-8.').optional(),
  },
);

const storeName = z
  .string()
  .regex(/^[a-z][a-z0-9-]*$/, 'is no name that an entry may have: it must match [a-z][a-z0-9-]*');

const store = section('One store: an endpoint with one set of credentials.', {
  type: oneOf(
    ['s3', 'oss', 'memory'],
    'The kind of store. `memory` is the process itself, for trying things out: it takes inline files only (`upload.inlineLimit`), no other command sees its jobs, and at exit all is gone.',
  ),
  endpoint: text(
    'URL of an S3-compatible store, as `https://minio.example.com:9000`, or of OSS, as ' +
      "`https://oss-cn-hangzhou.aliyuncs.com`. Without it: AWS's or OSS's own in `region`.",
  ).optional(),
  region: text(
    'Region that requests are signed for. Default: AWS_REGION, AWS_DEFAULT_REGION, that of the profile in the shared ' +
      'files, `us-east-1`; a bucket elsewhere is asked there once the store says where. `oss` has no default and needs ' +
      'it, as `cn-hangzhou`.',
  ).optional(),
  pathStyle: flag(
    'Address buckets as `endpoint/bucket`. Default: true for `s3` where `endpoint` is set, otherwise false. OSS itself ' +
      'refuses it.',
  ).optional(),
  internal: flag("`oss`: the region's endpoint within Aliyun's network. Default: false.").optional(),
  cname: flag('`oss`: `endpoint` is a domain that is bound to the bucket. Default: false.').optional(),
  signature: oneOf(['v1', 'v4'], '`oss`: version of signatures. Default: `v4`.').optional(),
  maxConnections: integer(
    1,
    10_000,
    'Connections to the store at most; parts that the daemon itself sends have as many of their own.',
  ).prefault(256),
  caFile: path(
    'PEM file of authorities that may have issued the certificate of `endpoint`, beside the public ones; read again when it ' +
      'changes. Executors, which send parts to the store themselves, need them in the truststore of their JVMs.',
  ).optional(),
  proxy: section(
    "HTTP proxy between the daemon and the store. `credentials.sts` of `oss` doesn't use it. Executors take their JVMs' own (`-Dhttps.proxyHost`, `-Dhttps.proxyPort`).",
    {
      url: text('As `http://proxy.example.com:3128`. Default: none, whatever HTTPS_PROXY says.').optional(),
      username: text('User name for the proxy.').optional(),
      password: secret('Password for the proxy.').optional(),
      passwordFile: path('File that holds `password`.').optional(),
    },
  ),
  credentials: section(
    "Either `accessKeyId` with `secretAccessKey`, or `file`, or none of these: then the SDK's own chain (environment, " +
      'shared files, container or instance role); for `oss` the variables OSS_ACCESS_KEY_ID, OSS_ACCESS_KEY_SECRET and ' +
      'OSS_SESSION_TOKEN, or ALIBABA_CLOUD_ACCESS_KEY_ID, ALIBABA_CLOUD_ACCESS_KEY_SECRET and ' +
      'ALIBABA_CLOUD_SECURITY_TOKEN, then what ACK sets in pods with a RAM role (RRSA).',
    {
      accessKeyId: text('Access key id.').optional(),
      // What a `…File` holds takes the place of its secret before the schema sees either.
      secretAccessKey: secret('Secret access key.').optional(),
      secretAccessKeyFile: path('File that holds `secretAccessKey`.').optional(),
      sessionToken: secret('Session token of temporary credentials.').optional(),
      sessionTokenFile: path('File that holds `sessionToken`.').optional(),
      file: path(
        'File that somebody rotates, read again when it changes: JSON as of a `credential_process` (AccessKeyId, ' +
          'SecretAccessKey, SessionToken, Expiration), or profiles as in an AWS shared credentials file. `oss`: JSON as STS ' +
          'answers it (AccessKeyId, AccessKeySecret, SecurityToken, Expiration), or profiles as in the configuration of ' +
          'ossutil.',
      ).optional(),
      profile: text(
        'Profile of `file`, where it must have keys, or without `file` of the shared files, where it may name a role or single ' +
          'sign-on instead. Default for `file`: `default`, or the only one.',
      ).optional(),
      instanceRole: text(
        '`oss`: the RAM role of this instance of ECS, in place of keys. Default: ALIBABA_CLOUD_ECS_METADATA.',
      ).optional(),
      sts: section(
        'Assume a role with those credentials, again before each set of its keys ends. For `oss` the key must be a lasting ' +
          'one, without `sessionToken` or OSS_SESSION_TOKEN.',
        {
          roleArn: text(
            'The role, as `arn:aws:iam::123456789012:role/commitbridge` or `acs:ram::1234567890:role/commitbridge`. Nothing ' +
              'else of this section without it.',
          ).optional(),
          sessionName: text('Name of the session, for audits.').prefault('commitbridge'),
          duration: duration(
            '15m',
            '12h',
            "How long a set of keys lives; the role's own limit counts.",
          ).prefault('1h'),
          endpoint: text(
            "URL of STS. Default: the region's own for `s3`, `https://sts.aliyuncs.com` for `oss`.",
          ).optional(),
          externalId: text('`s3`: external id, which some accounts want of others.').optional(),
        },
      ),
    },
  ),
  encryption: section('Encryption by the store, with its own keys.', {
    mode: oneOf(
      ['AES256', 'aws:kms', 'aws:kms:dsse', 'KMS'],
      "Asked for each object; `aws:kms` and `aws:kms:dsse` (two layers) are S3's, `KMS` is OSS's. Default: the bucket's own.",
    ).optional(),
    kmsKeyId: text("Key of the mode's key management; without it the account's default key.").optional(),
    context: text(
      '`s3`: encryption context for `aws:kms` and `aws:kms:dsse`, as JSON in quotes: `\'{"department":"finance"}\'`.',
    ).optional(),
  }),
  storageClass: text(
    "Storage class of the files of jobs; their state and `_SUCCESS` have the store's own, so that they can be read. " +
      "Default: the store's own.",
  ).optional(),
  acl: oneOf(
    [
      ...(['private', 'public-read', 'public-read-write', 'authenticated-read', 'aws-exec-read'] as const),
      ...(['bucket-owner-read', 'bucket-owner-full-control'] as const),
    ],
    '`s3`: canned ACL of each object. Buckets of other accounts may demand `bucket-owner-full-control`. Default: none is asked for.',
  ).optional(),
  requesterPays: flag('Agree to pay for requests, in buckets whose owner has others pay.').prefault(false),
  capabilities,
});

const root = section('A URI prefix that jobs may write below. Of nested roots the longest counts.', {
  uri: text('`s3a://bucket/prefix` or `oss://bucket/prefix`; `s3`, `s3a` and `s3n` are one scheme.'),
  store: text('Name of an entry of `stores`.'),
  staging: text(
    'URI prefix for the state of jobs, on a bucket of the same store that puts conditionally. Default: ' +
      '`.commitbridge/jobs/` at the top of the bucket of `uri`.',
  ).optional(),
  principals: z
    .array(text('A principal.'))
    .prefault([])
    .meta({ description: 'Who may use this root. Default: everybody who may call the daemon.' }),
  dataPlane: oneOf(
    ['direct', 'stream'],
    '`stream`: all parts go through the daemon, for writers that cannot reach the store.',
  ).prefault('direct'),
  listing: oneOf(
    ['never', 'exclusive'],
    'As `cleanup.listing`, for this root. Default: that one.',
  ).optional(),
});

/**
 * Every key of the configuration: what it is called, takes, means and is by default. docs/configuration.md, `--help`,
 * the environment variables and the types are made from it.
 */
export const schema = section('', {
  listen: z.array(text('An address.')).prefault(['127.0.0.1:7420']).meta({
    description:
      'Addresses of the gRPC server: `unix:///path/name.sock` or `host:port`. Port 0 takes a free one.',
  }),
  insecure: flag('Allow plain text on TCP addresses that other machines reach.').prefault(false),
  tls: section('TLS on the TCP addresses of `listen`. Files are read again when they change.', {
    cert: path('PEM file with the certificate chain of the daemon.').optional(),
    key: path('PEM file with its private key.').optional(),
    clientCa: path(
      'PEM file with the authorities of client certificates. With it every TCP client must present one; its first ' +
        'URI, DNS or e-mail name, else its common name, is the principal.',
    ).optional(),
    minVersion: oneOf(['1.2', '1.3'], 'Lowest TLS version.').prefault('1.3'),
  }),
  auth: section('Identity of callers.', {
    tokensFile: path(
      'File with a line `PRINCIPAL TOKEN` for each bearer token, which has 16 characters or more; read again when it ' +
        'changes. With it every call on a TCP address needs a token (or a client certificate, with `tls.clientCa`).',
    ).optional(),
  }),
  admin: section('HTTP server for machines that look after the daemon.', {
    listen: text(
      '`host:port` for /metrics, /healthz and /readyz. Without it there is none. It asks for no identity.',
    ).optional(),
  }),
  page: section('Web page for people who look after the jobs. It changes nothing.', {
    listen: text(
      '`host:port` of the page. Without it there is none. `tls` and `auth` count for it as for `listen`; a browser sends a token ' +
        'as the password, with any user name. Where nothing says who calls, it must be an address of this machine only.',
    ).optional(),
    principals: z.array(text('A principal.')).prefault([]).meta({
      description:
        'Who may read the page, which shows the jobs of all. It has to be set where `auth.tokensFile` or `tls.clientCa` is.',
    }),
    stuckAfter: duration(
      '1m',
      '30d',
      'A job that is not decided counts as stuck when nobody has heard of it for so long.',
    ).prefault('1h'),
  }),
  stores: z
    .record(storeName, store)
    .prefault({})
    .meta({ description: 'Object stores, by a name of your choice.' }),
  roots: z.array(root).prefault([]).meta({ description: 'Where jobs may write. At least one.' }),
  log: section('Logs: one JSON object a line, on stderr.', {
    level: oneOf(['debug', 'info', 'warn', 'error'], 'The least that is logged.').prefault('info'),
  }),
  limits: section('Limits.', {
    maxMessage: size('64KiB', '256MiB', 'Largest gRPC message that the daemon takes.').prefault('16MiB'),
    completeConcurrency: integer(
      1,
      4_096,
      'Uploads that one CommitJob completes at a time; also inline files that it puts and old objects that it deletes.',
    ).prefault(128),
    recordConcurrency: integer(
      1,
      4_096,
      'Everything else that one call or command does at a time: records that it reads or removes, uploads that it aborts, files that it takes back.',
    ).prefault(64),
    sessionMemory: size(
      '1MiB',
      '4GiB',
      'Memory of one HTTP/2 connection; a client with many calls at a time needs more.',
    ).prefault('64MiB'),
    connectionIdle: duration('1s', '1d', 'A connection without calls is closed after it.').prefault('10m'),
  }),
  upload: section('How clients upload.', {
    partSize: size(
      '1MiB',
      '512MiB',
      'Size of a file’s first part. The next ones double until they are eight times as large, later ones grow so that the store’s number of parts is enough. Where a store wants parts of one size, all have eight times this: with 8MiB a file ends at 625 GiB.',
    ).prefault('8MiB'),
    inlineLimit: size(
      '0B',
      '1MiB',
      'Largest file whose bytes travel with CommitTask and are put at the commit; 0B: none.',
    ).prefault('16KiB'),
    urlTtl: duration('30s', '15m', 'How long a presigned part URL is valid.').prefault('15m'),
  }),
  retry: section('Repeating a store request that failed for a moment. Nothing else repeats it.', {
    attempts: integer(1, 100, 'Attempts at one request, the first included.').prefault(8),
    baseDelay: duration('1ms', '1m', 'Longest wait before the second attempt; it doubles.').prefault('100ms'),
    maxDelay: duration('1ms', '10m', 'Longest wait between two attempts.').prefault('10s'),
    patience: duration(
      '0s',
      '1d',
      'How long the Completes of a CommitJob, and reads of records for them, are repeated, beyond `attempts`, while the ' +
        'store throttles or gives no answer. Calls that a task waits for never take that long.',
    ).prefault('5m'),
  }),
  timeouts: section('How long a store request may take.', {
    connect: duration('100ms', '1m', 'Opening a connection.').prefault('5s'),
    request: duration('1s', '45s', 'One request. The protocol counts on 45s at most.').prefault('30s'),
    complete: duration('1s', '1h', 'CompleteMultipartUpload, which may be slow for large files.').prefault(
      '5m',
    ),
  }),
  drain: section('What happens at SIGTERM.', {
    notice: duration(
      '0s',
      '10m',
      'Time between health saying NOT_SERVING and new calls being refused.',
    ).prefault('5s'),
    grace: duration('0s', '1h', 'Time for running calls to end after that.').prefault('30s'),
  }),
  health: section('Readiness.', {
    interval: duration(
      '1s',
      '1h',
      'How often the stores are asked whether they answer, for /readyz: only with `admin.listen`.',
    ).prefault('30s'),
  }),
  reflection: flag('Serve gRPC reflection, so that grpcurl works without the protos.').prefault(true),
  cleanup: section('Removing the state of jobs that ended.', {
    enabled: flag(
      'Remove task records in the background when a job has ended, and look once more, after 45 s, at the uploads that were ' +
        'aborted and the objects that were rolled back.',
    ).prefault(true),
    ttl: duration('1h', '365d', 'How long the decision of an ended job is kept for late calls.').prefault(
      '7d',
    ),
    listing: oneOf(
      ['never', 'exclusive'],
      'With `exclusive` AbortJob aborts every open upload under the destination, whoever opened it: only where ' +
        'nobody else writes there, no second job either.',
    ).prefault('never'),
  }),
});

export type SchemaValues = z.output<typeof schema>;
