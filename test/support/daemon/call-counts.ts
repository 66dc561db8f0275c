/** Returns how many calls of a method a daemon has answered, from the metrics on its admin address. */
export async function callsAt(admin: string, rpc: string): Promise<number> {
  const text = await (await fetch(`http://${admin}/metrics`)).text();
  const lines = text.matchAll(
    new RegExp(`^rpc_server_call_duration_seconds_count\\{[^}]*/${rpc}"[^}]*\\} (\\d+)$`, 'gm'),
  );
  return [...lines].reduce((sum, [, count]) => sum + Number(count), 0);
}
