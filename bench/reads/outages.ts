import { Gate } from '../../test/e2e/spark/gate.js';
import { Daemon } from '../../test/support/daemon/daemon.js';
import { Observer } from '../../test/support/observer/index.js';
import { profileOf } from '../lib/store-profiles.js';
import { runStep } from '../spark/session.js';
import { bucket, createFiles, noTimers, readers, uri, withRatio, type Application } from './application.js';

/** Each of these starts an outage, and returns the function that ends it. */
const outages: Record<string, (daemon: Daemon, proxy: Observer) => () => void> = {
  'a frozen daemon': ({ pid }) => {
    process.kill(pid, 'SIGSTOP');
    return () => process.kill(pid, 'SIGCONT');
  },
  'a store that does not answer the daemon': (_daemon, proxy) => {
    const gate = new Gate(proxy, {});
    return () => gate.open();
  },
};

/** Times a session's first two reads of a quiet table in each outage. */
export async function timeOutages({ sink, spark }: Application): Promise<string[][]> {
  await createFiles(sink, ['calm', 'calm']);
  await sink.set(profileOf('s3'));
  const proxy = await Observer.start({ endpoint: sink.plainAccess.endpoint });
  const store = { ...sink.plainAccess, endpoint: proxy.endpoint };
  const daemon = await Daemon.start({ store, bucket, config: noTimers });
  const twoReads = async (conf: Record<string, string>): Promise<number[]> => {
    const statements = Array.from({ length: 2 }, () => `select * from text.\`${uri('calm')}\``);
    const { queries = [] } = await runStep(spark, { do: 'timed-sql', statements, heap: false, conf });
    if (queries.some(({ rows }) => rows !== 2)) throw new Error('A read of the quiet table has lost rows.');
    return queries.map(({ start, end }) => end - start);
  };
  const conf = { 'commitbridge.endpoints': daemon.endpoint };
  const rows: string[][] = [];
  try {
    for (const [name, start] of Object.entries(outages)) {
      // The outage then meets an open connection.
      await twoReads(conf);
      const stock = await twoReads(readers.stock);
      const end = start(daemon, proxy);
      const ours = await twoReads(conf).finally(end);
      for (const [at, read] of ['first', 'next'].entries())
        rows.push([`the ${read} read with ${name}, ms`, ...withRatio(stock[at]!, ours[at]!)]);
    }
    return rows;
  } finally {
    await daemon.stop();
    await proxy.stop();
  }
}
