import { isWithin } from '../core/uri.js';
import type { RootConfig } from './config.js';
import type { SchemaValues } from './schema.js';

/**
 * Decides who may write and read each root. A root without `principals` inherits from the nearest outer root.
 */
export function withAccess(
  roots: readonly RootConfig[],
  values: SchemaValues,
  problems: string[],
): RootConfig[] {
  const decided: RootConfig[] = [];
  for (const root of roots.toSorted((a, b) => a.location.key.length - b.location.key.length)) {
    const path = `roots[${root.index}]`;
    const own = values.roots[root.index];
    const isOpen = own?.allPrincipals === true;
    if (isOpen && root.principals !== undefined)
      problems.push(`${path}.allPrincipals and ${path}.principals cannot both be set: remove one of them.`);
    const inherits = !isOpen && root.principals === undefined;
    const enclosing = decided.findLast(({ location }) => isWithin(location, root.location));
    const outer = inherits ? enclosing : undefined;
    const allowedEncryption = own?.allowedEncryption ?? enclosing?.allowedEncryption;
    const principals =
      root.principals ?? outer?.principals ?? (own?.allPrincipals === false ? [] : undefined);
    const readers = own?.readers ?? outer?.readers ?? [];
    if (readers.length > 0 && principals === undefined)
      problems.push(
        `${path}.readers is set, but every caller may write there: name the writers in ${path}.principals.`,
      );
    decided.push({
      ...root,
      principals,
      ...(readers.length > 0 && { readers }),
      ...(allowedEncryption && { allowedEncryption }),
      ...(outer?.principals !== undefined && { inheritsFrom: outer.inheritsFrom ?? outer.index }),
    });
  }
  return decided;
}
