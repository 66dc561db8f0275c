import { inHadoop, storeKey } from '../../core/text/advice.js';
import { msg, render } from '../../core/text/message.js';
import { CommitterError } from '../../core/errors.js';
import type { ChecksumAlgorithm } from '../../core/uploads/part-checksum.js';
import { formatUri } from '../../core/uri.js';
import { partChecksumOf } from '../../ports/object-store.js';
import type { Context } from '../context.js';
import { isDirect, type Root } from '../records/roots.js';

export interface ClientAbilities {
  /** When the client is willing to stream parts through the daemon. By default it never streams. */
  readonly stream?: 'always' | 'where needed' | undefined;
  /** The client can send the checksum of a part before it gets the part's URL. */
  readonly sendsChecksums?: boolean;
}

/** How the parts of a file reach the store. */
export interface PartRoute {
  readonly streamed: boolean;
  /** If set, a part is signed only together with its checksum. */
  readonly partChecksum: ChecksumAlgorithm | undefined;
}

const uncheckedWarning =
  'a client uploads parts without checksums, so the store cannot detect damage in transit; upgrade an older client, set sends_checksums in a client of your own, or set roots[].dataPlane to stream';
const unsignedWarning = msg`the store requires checksums, and an older client can send only unsigned ones, which AWS rejects; upgrade the client, or allow DATA_PLANE_STREAM${inHadoop.dataPlane}`;
const warnedRoots = new WeakSet<Root>();

/**
 * AWS rejects a checksum that the signature does not cover. So if a client cannot have its checksums signed,
 * its parts either have none or go through the daemon. If neither is possible, it is asked for an unsigned
 * MD5, which many other S3 servers accept.
 *
 * @throws CommitterError UNSUPPORTED if the root has no route for this client.
 */
export function chooseRoute(
  { logger }: Pick<Context, 'logger'>,
  root: Root,
  { stream, sendsChecksums = false }: ClientAbilities,
): PartRoute {
  const { capabilities } = root.store;
  const lacksChecksum = capabilities.partsNeedMd5 && !sendsChecksums;
  if (stream === 'always' || (stream === 'where needed' && (lacksChecksum || !isDirect(root))))
    return { streamed: true, partChecksum: undefined };
  requireDirect(root);
  const partChecksum = partChecksumOf(capabilities);
  if (sendsChecksums) return { streamed: false, partChecksum };
  if (partChecksum !== undefined && !warnedRoots.has(root)) {
    warnedRoots.add(root);
    logger.warn(lacksChecksum ? render(unsignedWarning) : uncheckedWarning, { root: formatUri(root.uri) });
  }
  return { streamed: false, partChecksum: undefined };
}

export function requireDirect(root: Root): void {
  if (isDirect(root)) return;
  const ofStore = root.store.capabilities.partUrls ? 'capabilities.presign' : 'type';
  const key = root.dataPlane === 'stream' ? 'roots[].dataPlane' : storeKey(ofStore, root.storeName);
  throw new CommitterError(
    'UNSUPPORTED',
    msg`the client asked for presigned URLs, but parts under ${formatUri(root.uri)} must be streamed through the daemon (${key}): use a client from this release, and allow DATA_PLANE_STREAM in data_planes${inHadoop.dataPlane}`,
  );
}
