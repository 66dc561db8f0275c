import * as z from 'zod';
import { minRetentionMs } from '../core/queue/rules.js';
import { store, storeName } from './stores/store-schema.js';
import { duration, flag, integer, oneOf, path, section, size, text } from './values.js';

const root = section('A URI prefix that jobs may write to. If roots are nested, the longest match applies.', {
  uri: text(
    '`s3a://bucket/prefix`, `oss://bucket/prefix`, `gs://bucket/prefix`, `abfss://container@account.dfs.core.windows.net/prefix` ' +
      'or `file:///directory`. The schemes `s3`, `s3a` and `s3n` are equivalent, and so are `abfs`, `abfss`, `wasb` and `wasbs`.',
  ),
  store: text('Name of the entry in `stores` that holds this root.'),
  staging: text(
    'URI prefix for job state. It must be on a disk, or on a store with an atomic conditional PUT. Default: ' +
      '`.commitbridge/jobs/` at the top of the bucket of `uri`, or inside `uri` for a `file:` root. In a bucket, `auto` [searches for one](staging.md) at the start.',
  ).optional(),
  formerStaging: z.array(text('A URI prefix.')).optional().meta({
    description:
      'Earlier staging roots on the same store as `uri`. Their jobs are still served, repaired and collected. Not on Azure.',
  }),
  stagingStore: text(
    'Name of the entry of `stores` that holds `staging`. Default: `store` if it takes the scheme of `staging`, otherwise the ' +
      'only store that does. A `file:` URI needs no entry.',
  ).optional(),
  principals: z
    .array(text('A principal.'))
    .optional()
    .meta({
      description:
        'Principals that may use this root. An empty list admits nobody. Without this key, a root inside another one inherits ' +
        'its `principals` and `readers`, and any other root admits every caller that the daemon accepts.',
    }),
  allPrincipals: flag(
    'Admit every caller that the daemon accepts, even inside a root that has `principals`.',
  ).optional(),
  readers: z.array(text('A principal.')).optional().meta({
    description: 'Further principals that may list the committed files of this root, but not write to it.',
  }),
  allowedEncryption: z
    .array(text('A KMS key, a mode or `*`.'))
    .optional()
    .meta({
      description:
        'The [encryption that a job may ask for](connector-settings.md#restricting-jobs) in place of the store’s: KMS keys, modes ' +
        'without a key such as `AES256`, or `*`. Default: the list of the outer root; otherwise none if the store uses KMS, and else `*`.',
    }),
  dataPlane: oneOf(
    ['direct', 'stream'],
    'How file data reaches the store. `direct`: clients upload to presigned URLs. `stream`: all parts go ' +
      'through the daemon, for clients that cannot reach the store.',
  ).prefault('direct'),
  listing: oneOf(['never', 'exclusive'], 'Overrides `cleanup.listing` for this root.').optional(),
});

/**
 * Defines the name, type, description and default of every configuration key.
 * docs/reference/configuration.md, `--help`, the environment variables and the TypeScript types are all
 * derived from this schema.
 */
export const schema = section('', {
  listen: z.array(text('An address.')).prefault(['127.0.0.1:7420']).meta({
    description:
      'Addresses of the gRPC server: `unix:///path/name.sock` or `host:port`. Port 0 picks a free port.',
  }),
  insecure: flag(
    'Allow connections without encryption or authentication on TCP addresses that other machines can reach.',
  ).prefault(false),
  tls: section('TLS on the TCP addresses of `listen`. The files are reloaded when they change.', {
    cert: path('PEM file with the certificate chain of the daemon.').optional(),
    key: path('PEM file with the private key of that certificate.').optional(),
    clientCa: path(
      'PEM file with the CA certificates for client certificates. If set, every TCP client must present a ' +
        "certificate. The principal is the certificate's first URI, DNS or e-mail name, or otherwise its common " +
        'name.',
    ).optional(),
    minVersion: oneOf(['1.2', '1.3'], 'Minimum TLS version.').prefault('1.3'),
  }),
  auth: section('Authentication of callers.', {
    tokensFile: path(
      'File with one line `PRINCIPAL TOKEN` per bearer token. A token needs at least 16 characters. The file ' +
        'is reloaded when it changes. If set, every call on a TCP address needs a token, or a client certificate ' +
        'if `tls.clientCa` is set.',
    ).optional(),
    allLocalUsers: flag(
      'Admit every user of the host or pod to a loopback port that needs no token or certificate. Otherwise such a port ' +
        'admits only root, the daemon’s user and the members of its group.',
    ).prefault(false),
  }),
  admin: section('HTTP server for metrics and health checks.', {
    listen: text(
      '`host:port` for /metrics, /healthz and /readyz. Disabled if unset. This server has no authentication.',
    ).optional(),
  }),
  page: section('Read-only status page for operators.', {
    listen: text(
      '`host:port` of the status page. Disabled if unset. The `tls` and `auth` settings also apply to it: in a ' +
        'browser, enter a token as the password, with any user name. Without authentication, it must be a ' +
        'loopback address.',
    ).optional(),
    principals: z.array(text('A principal.')).prefault([]).meta({
      description:
        'Principals that may read the status page, which shows all jobs. Required if `auth.tokensFile` or `tls.clientCa` is set.',
    }),
    stuckAfter: duration(
      '1m',
      '30d',
      'The status page shows an undecided job as stuck after this long without activity.',
    ).prefault('1h'),
  }),
  stores: z
    .record(storeName, store)
    .prefault({})
    .meta({ description: 'Object stores, each under a name of your choice.' }),
  roots: z
    .array(root)
    .prefault([])
    .meta({ description: 'URI prefixes that jobs may write to. At least one is required.' }),
  log: section('Logging to stderr.', {
    level: oneOf(['debug', 'info', 'warn', 'error'], 'Minimum level to log.').prefault('info'),
    format: oneOf(
      ['auto', 'json', 'text'],
      '`json` writes one object per line. `text` is for people. `auto` is `text` if stderr is a terminal, and `json` otherwise.',
    ).prefault('auto'),
  }),
  limits: section('Limits on message size, concurrency and memory.', {
    maxMessage: size('64KiB', '256MiB', 'Largest gRPC message that the daemon accepts.').prefault('16MiB'),
    completeConcurrency: integer(
      1,
      4_096,
      'Maximum number of uploads that one CommitJob completes concurrently. It also limits PUTs of inline files and deletions of old objects.',
    ).prefault(256),
    recordConcurrency: integer(
      1,
      4_096,
      'Maximum concurrency of the other store requests of one call or command: reading or deleting records, aborting uploads and rolling back files.',
    ).prefault(64),
    sessionMemory: size(
      '1MiB',
      '4GiB',
      'Memory limit per HTTP/2 connection. A client with many concurrent calls needs more.',
    ).prefault('64MiB'),
    connectionIdle: duration('1s', '1d', 'A connection is closed after this long without calls.').prefault(
      '10m',
    ),
  }),
  upload: section('How clients upload files.', {
    partSize: size(
      '1MiB',
      '512MiB',
      'Size of a file’s first part. The following parts double in size up to eight times this value. With the ' +
        'default, a client that uploads parts in parallel gets parts of 8 MiB for at least 2 GiB, or up ' +
        'to 32 MiB on Cloud Storage without a key file. Later ' +
        'parts grow further, so that the file fits within the store’s part limit. If the store requires equal ' +
        'parts, all parts are eight times this size; with 8MiB, that limits a file to 625 GiB. ' +
        'Parts that pass through the daemon, as on Azure and disks, all have this size, up to 64MiB.',
    ).prefault('8MiB'),
    inlineLimit: size(
      '0B',
      '1MiB',
      'Files up to this size are sent inside CommitTask and written with one PUT at job commit. 0B turns this off, and so does a staging root in a versioned S3 bucket.',
    ).prefault('16KiB'),
    urlTtl: duration('30s', '15m', 'How long a presigned part URL is valid.').prefault('15m'),
  }),
  retry: section('Retries of store requests after transient failures.', {
    attempts: integer(1, 100, 'Maximum attempts per request, including the first.').prefault(8),
    baseDelay: duration(
      '1ms',
      '1m',
      'Maximum delay before the first retry. It doubles with each retry.',
    ).prefault('100ms'),
    maxDelay: duration('1ms', '10m', 'Maximum delay between two attempts.').prefault('10s'),
    patience: duration(
      '0s',
      '1d',
      'How long CommitJob keeps retrying, beyond `attempts`, while the store throttles or does not respond. It ' +
        'applies to completing uploads and to reading task records. Calls made by tasks never retry this long.',
    ).prefault('5m'),
  }),
  timeouts: section('How long a store request may take.', {
    connect: duration('100ms', '1m', 'Timeout for opening a connection.').prefault('5s'),
    request: duration(
      '1s',
      '45s',
      'Timeout for one request. The commit protocol assumes at most 45s. For parts, reads and listings it limits only the time without progress, and a part gets up to 5m more for socket buffers to drain.',
    ).prefault('30s'),
    complete: duration(
      '1s',
      '1h',
      'Timeout for CompleteMultipartUpload, which may be slow for large files.',
    ).prefault('5m'),
  }),
  drain: section('Graceful shutdown after SIGTERM.', {
    notice: duration(
      '0s',
      '10m',
      'How long the daemon still accepts new calls after its health status changes to NOT_SERVING.',
    ).prefault('5s'),
    grace: duration(
      '0s',
      '1h',
      'How long running calls may take to finish after `drain.notice` has passed.',
    ).prefault('30s'),
  }),
  health: section('Readiness checks.', {
    interval: duration(
      '1s',
      '1h',
      'How often the daemon lists each root and staging root, for /readyz and the metrics. Applies only if `admin.listen` is set.',
    ).prefault('30s'),
  }),
  reflection: flag('Serve gRPC reflection, so that grpcurl works without the protos.').prefault(true),
  recovery: section('Repair of commits whose daemon and driver have died.', {
    enabled: flag(
      'Finish or roll back such a commit without an operator. If false, conflicting commits wait until an operator runs ' +
        '`jobs commit` or `jobs abort`.',
    ).prefault(true),
    after: duration(
      '15s',
      '7d',
      'How long a commit may go without a heartbeat before it is repaired. Keep it longer than clients keep ' +
        'retrying a restarting daemon. Use the same value on all daemons that share a staging root.',
    ).prefault('150s'),
  }),
  cleanup: section('Cleanup of the state of ended jobs.', {
    enabled: flag(
      'Delete task records in the background when a job has ended. Also recheck aborted uploads and ' +
        'rolled-back objects after 45 s, in case a request was still in flight.',
    ).prefault(true),
    ttl: duration(
      `${minRetentionMs / 3_600_000}h`,
      '365d',
      'How long the decision of an ended job is kept, so that late calls get the right response.',
    ).prefault('7d'),
    interval: duration(
      '0s',
      '30d',
      'How often one of the daemons of a staging root runs `gc` with its defaults. `0s` turns this off, and so does ' +
        '`cleanup.enabled: false`.',
    ).prefault('1h'),
    listing: oneOf(
      ['never', 'exclusive'],
      'With `exclusive`, AbortJob aborts every open upload under the destination, including uploads of other ' +
        'programs. Use it only if no other program or job writes there at the same time.',
    ).prefault('never'),
  }),
});

export type SchemaValues = z.output<typeof schema>;
