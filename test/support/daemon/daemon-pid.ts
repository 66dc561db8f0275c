/** Reads the PID of a daemon from the key of its intent. A private daemon is a grandchild, so no test knows its PID. */
export function daemonPidOf(key: string): number | undefined {
  const pid = /\.intent\..*\.v2_c[0-9a-fx]+_[0-9a-f]+x(\d+)x/.exec(key)?.[1];
  return pid === undefined ? undefined : Number(pid);
}
