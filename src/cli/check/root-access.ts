import type { RootConfig } from '../../config/config.js';
import { ok, type Outcome } from './findings.js';

/** Says who may write and read a root. It warns if that is probably not what the operator meant. */
export function rootAccess(root: RootConfig): Outcome {
  const { index, principals, readers = [], inheritsFrom } = root;
  if (principals === undefined) return ok('every caller that the daemon accepts may write and read');
  const names = (list: readonly string[]): string => [...new Set(list)].join(', ') || 'nobody';
  const who = `${names(principals)} may write; ${names([...principals, ...readers])} may read`;
  const key = `roots[${inheritsFrom ?? index}].principals`;
  if (principals.length === 0)
    return {
      status: 'warn',
      message: `${who}. Add the writers to ${key}, which is empty. To admit every caller, replace it with allPrincipals: true.`,
    };
  return ok(inheritsFrom === undefined ? who : `${who} (the writers are inherited from ${key})`);
}
