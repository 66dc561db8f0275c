import { isCoveredBy, type Protection } from '../../core/job/protection.js';
import { parseUri } from '../../core/uri.js';
import type { ProbeContext } from './context.js';

/** Whether the store's own settings give this protection to the files in a directory. */
export async function givesProtection(
  ctx: ProbeContext,
  directory: string,
  { acl, encryption }: Protection,
  principal: string,
): Promise<boolean> {
  const root = ctx.roots.resolve(parseUri(directory, 'destination'), principal);
  const own = root.protection ?? {};
  if (acl !== undefined && acl !== (own.acl ?? 'private')) return false;
  if (encryption === undefined || isCoveredBy(encryption, own.encryption)) return true;
  // The key may be an alias of the store's own.
  const differsOnlyInKey = isCoveredBy(
    { mode: encryption.mode, context: encryption.context },
    own.encryption,
  );
  return differsOnlyInKey && (await ctx.isOwnKey?.(root, encryption)) === true;
}
