/**
 * The last part of a queue entry's name, which says who wrote the entry. Earlier releases write a random string or
 * `repair`, and accept any word. Format 2 is:
 *
 *     v2_<c for a call, r for a repair><random>_<daemon process>_<driver process>[_quiet]
 *
 * A call that writes format 2 keeps a lease (docs/decisions/0038).
 */
export interface Caller {
  /** The same for all entries of one call. */
  readonly id: string;
  readonly isRepair: boolean;
  readonly keepsLease: boolean;
  /** The call sends no more requests to the destination, and all that it has sent were answered. */
  readonly isQuiet: boolean;
  readonly daemon?: string | undefined;
  readonly driver?: string | undefined;
}

/** All repairs of a job share this entry. A repair that publishes files adds an entry of its own. */
export const anyRepair = 'v2_r___quiet';

export function callerId(
  random: string,
  { isRepair, daemon, driver }: Pick<Caller, 'isRepair' | 'daemon' | 'driver'>,
): string {
  return `v2_${isRepair ? 'r' : 'c'}${random}_${daemon ?? ''}_${driver ?? ''}`;
}

export function quietCaller(id: string): string {
  return `${id}_quiet`;
}

export function parseCaller(text: string): Caller {
  const [, id, role, daemon, driver, quiet] =
    /^(v2_([cr])[^_]*_([^_]+)?_([^_]+)?)(_quiet)?$/.exec(text) ?? [];
  if (id === undefined) return { id: text, isRepair: text === 'repair', keepsLease: false, isQuiet: false };
  return { id, isRepair: role === 'r', keepsLease: true, isQuiet: quiet !== undefined, daemon, driver };
}
