/** Where a URI of EMR says its bucket to be, as `bucket.oss-cn-shanghai-internal.aliyuncs.com`. */
export interface OssHost {
  readonly bucket: string;
  /** As `cn-shanghai`; `undefined` of hosts of no region. */
  readonly region: string | undefined;
  readonly isInternal: boolean;
}

/** Names of buckets have no dots on OSS, so that the rest is an endpoint. */
export function ossHostOf(authority: string): OssHost | undefined {
  const [, bucket, endpoint = ''] = /^([^.]+)\.([a-z0-9.-]+)\.aliyuncs\.com$/i.exec(authority) ?? [];
  if (bucket === undefined) return undefined;
  const [, region, internal] = /^oss-([a-z]+-[a-z0-9-]+?)(-internal)?$/i.exec(endpoint) ?? [];
  return { bucket, region: region?.toLowerCase(), isInternal: internal !== undefined };
}

/** The one bucket of the scheme `file`: the file system as the daemon sees it. */
export const localBucket = 'localhost';

/** What `container@account.dfs.core.windows.net` says. */
export interface AzureHost {
  readonly container: string;
  readonly account: string;
  /** As `core.windows.net`. */
  readonly cloud: string;
}

export function azureHostOf(authority: string): AzureHost | undefined {
  const [, container, account = '', cloud = ''] =
    /^([a-z0-9$-]+)@([a-z0-9]+)\.(?:dfs|blob)\.([a-z0-9.-]+)$/.exec(authority.toLowerCase()) ?? [];
  return container === undefined ? undefined : { container, account, cloud };
}

/** One name for all spellings of a bucket. */
export function canonicalBucket(scheme: string, authority: string): string {
  if (scheme === 'abfss') return authority.toLowerCase().replace('.blob.', '.dfs.');
  return (scheme === 'oss' ? ossHostOf(authority)?.bucket : undefined) ?? authority;
}

/** Why no job can be written there, to go on after the name; `undefined` where nothing speaks against it. */
export function unfitBucket(scheme: string, authority: string): string | undefined {
  if (scheme === 'oss' && /\.oss-dls\.aliyuncs\.com$/i.test(authority)) {
    return (
      'is the address of OSS-HDFS, whose files are blocks that only its own clients put together: name a bucket of OSS ' +
      'itself, as oss://bucket/path'
    );
  }
  if (scheme === 'file' && authority !== localBucket)
    return 'would be a host: write a whole path after three slashes, as file:///data/table';
  if (scheme === 'abfss' && azureHostOf(authority) === undefined)
    return 'is no container of an account: write abfss://container@account.dfs.core.windows.net/path';
  if (scheme !== 's3') return undefined;
  if (authority.startsWith('arn:')) {
    return 'is an ARN: name the bucket, or the alias of the access point, which ends in -s3alias';
  }
  if (/--xa?-s3$/.test(authority)) {
    return (
      'is a directory bucket of S3 Express One Zone, whose listings have no order and which has sessions in place of ' +
      'signatures: name a general purpose bucket'
    );
  }
  return undefined;
}
