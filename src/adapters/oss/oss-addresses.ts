import { isIP } from 'node:net';
import OSS, { type Addressing } from 'ali-oss';
import { endpointOf, signingRegion, type OssStoreOptions } from './oss-options.js';

export interface OssAddress {
  readonly origin: string;
  /** Ends in `/`. */
  readonly basePath: string;
  /** The Host header, if it differs from the host in `origin`. */
  readonly host?: string;
}

export function addressingOf(options: OssStoreOptions): Addressing {
  return {
    region: `oss-${signingRegion(options.region)}`,
    endpoint: endpointOf(options),
    cname: options.addressing === 'cname',
    sldEnable: options.addressing === 'path',
  };
}

/** Resolves the URL of each bucket with ali-oss, and caches the result. */
export class OssAddresses {
  private readonly known = new Map<string, OssAddress>();

  private readonly client: OSS;

  constructor(private readonly options: OssStoreOptions) {
    this.client = new OSS({
      // ali-oss requires credentials, but this client never sends a request.
      accessKeyId: 'none',
      accessKeySecret: 'none',
      ...addressingOf(options),
    });
  }

  of(bucket: string): OssAddress {
    const known = this.known.get(bucket);
    if (known !== undefined) return known;
    const { region, internal = false } = this.options;
    const { origin, hostname, pathname } = new URL(this.client._getReqUrl({ bucket }));
    const isNumeric = isIP(hostname.replace(/^\[|\]$/g, '')) !== 0;
    const address = {
      origin,
      basePath: pathname,
      // An IP address has no subdomains, so only the Host header can name the bucket.
      ...(isNumeric && (this.options.addressing ?? 'virtual-host') === 'virtual-host'
        ? { host: `${bucket}.${new URL(endpointOf({ region, internal })).host}` }
        : {}),
    };
    this.known.set(bucket, address);
    return address;
  }
}
