import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { byDepth } from '../../../scripts/lib/depth.mjs';
import { SeededRandom } from '../../proof/seeded-random.js';
import { RpcError } from '../../support/memory-daemon/rpc-error.js';
import type * as wire from '../../support/memory-daemon/wire.js';
import { hasSerialOrder, type ModelledCommit, type Table } from '../../support/serial-order.js';
import { Fleet, isConnectionLoss } from './fleet.js';
import { diskLake, s3Lake, staging, type Lake } from './lakes.js';

/**
 * In each round three jobs commit to one table at the same moment, each on another daemon. Daemons are killed at random
 * moments, and half of the drivers die with them. No command is run: the surviving daemons must repair what is left.
 */

/** After a kill a table may wait 45 s for signed requests to expire, so several tables are written at once. */
const [tables, roundsPerTable] = byDepth<[number, number]>([4, 3], [25, 8]);
const filesPerJob = 6;

interface PreparedJob extends ModelledCommit {
  readonly ref: wire.JobRef;
  readonly token: string;
  readonly attempt: wire.TaskAttemptRef;
}

type StateFile = Partial<Record<'decision' | 'outcome' | 'reason', string>>;

/** The result that the driver received. It is `unknown` if the driver died with its daemon. */
type Told = 'committed' | 'aborted' | 'unknown';

class Rounds {
  readonly counts = { committed: 0, aborted: 0, unknown: 0, repaired: 0 };

  constructor(
    private readonly lake: Lake,
    private readonly fleet: Fleet,
  ) {}

  async play(table: string, random: SeededRandom): Promise<void> {
    await sleep(random.below(tables * 1_000));
    for (let round = 0, before: Table = {}; round < roundsPerTable; round++) {
      const jobs: PreparedJob[] = [];
      for (let index = 0; index < this.fleet.size; index++)
        jobs.push(await this.#prepare(table, `${table}-${round}-${index}`, index, random));
      const committing = Promise.all(
        jobs.map((job, index) => this.#commit(job, index, random.below(2) === 0)),
      );
      if (round === 0 || random.below(4) === 0) await this.#killDuring(jobs, random);
      const told = await committing;

      const published: PreparedJob[] = [];
      for (const [index, job] of jobs.entries()) {
        this.counts[told[index]!]++;
        const isDone = await this.#waitForEnd(job);
        if (told[index] !== 'unknown') expect(isDone, job.token).toBe(told[index] === 'committed');
        if (isDone) published.push(job);
      }
      const after = await this.#read(table);
      const history = JSON.stringify({
        before,
        jobs: jobs.map(({ token, mode }) => [token, mode]),
        told,
        after,
      });
      expect(hasSerialOrder(before, published, after), history).toBe(true);
      before = after;
    }
  }

  async #prepare(table: string, token: string, daemon: number, random: SeededRandom): Promise<PreparedJob> {
    const call: Fleet['call'] = (...args) => this.fleet.call(...args);
    const mode = random.below(2) === 0 ? 'append' : 'replace';
    const job = { tokens: [token], jobAttempt: 0, destination: `${this.lake.uri}/${table}` };
    const options = {
      conflictMode: mode === 'append' ? 'CONFLICT_MODE_APPEND' : 'CONFLICT_MODE_REPLACE',
    } as const;
    await call(daemon, (client) => client.setupJob({ job, setupId: token, options, protocolVersion: 1 }));
    const attempt = { task: 'm-0', attemptNumber: 0, attemptId: token };
    const names = Array.from({ length: filesPerJob }, (_, file) => `p=${file % 2}/${token}-${file}`);
    const isInline = random.below(4) === 0;
    const content = Buffer.from(token);
    const closed: wire.ClosedFile[] = [];
    for (const uri of names.map((name) => `${job.destination}/${name}`)) {
      if (isInline) {
        closed.push({ inline: { uri, content } });
        continue;
      }
      const { file } = await call(daemon, (client) =>
        client.openFile({ job, attempt, uri, dataPlanes: ['DATA_PLANE_STREAM'] }),
      );
      const { part } = await call(daemon, (client) => {
        const stream = client.uploadPartStream();
        stream.send({ header: { job, attempt, file, partNumber: 1, sizeBytes: content.length } });
        stream.send({ data: content });
        return stream.end();
      });
      closed.push({ pending: file, parts: [part!] });
    }
    await call(daemon, (client) => client.commitTask({ job, attempt }, closed));
    const files = Object.fromEntries(names.map((name) => [`${table}/${name}`, token]));
    return { ref: job, token, attempt, mode, directories: [table], files };
  }

  async #commit({ ref, attempt }: PreparedJob, daemon: number, diesWithDaemon: boolean): Promise<Told> {
    try {
      await this.fleet[diesWithDaemon ? 'once' : 'call'](daemon, (client) =>
        client.commitJob({ job: ref, exactWinners: { attempts: [attempt] } }),
      );
      return 'committed';
    } catch (error) {
      if (diesWithDaemon && isConnectionLoss(error)) return 'unknown';
      // On a busy machine, a retry may arrive after this test's short recovery delay, when the job is already aborted.
      if (error instanceof RpcError && error.message.includes('recovery.after')) return 'aborted';
      throw error;
    }
  }

  /** Kills the daemon of a random job soon after that job's decision, or earlier if the job is waiting. */
  async #killDuring(jobs: readonly PreparedJob[], random: SeededRandom): Promise<void> {
    const victim = random.below(jobs.length);
    for (let polls = random.below(200); polls > 0; polls--) {
      if ((await this.#stateFile(jobs[victim]!, 'decision')) !== undefined) break;
      await sleep(2);
    }
    await sleep(random.below(15));
    await this.fleet.kill(victim);
  }

  /** Returns whether the job is done. A job whose CommitJob never arrived stays undecided, and nothing of it is visible. */
  async #waitForEnd(job: PreparedJob): Promise<boolean> {
    for (;;) {
      const queued = await this.lake.list(`${staging}/.queue/${job.token}`);
      const decision = await this.#stateFile(job, 'decision');
      const outcome = await this.#stateFile(job, 'outcome');
      if (
        `${decision?.reason} ${outcome?.reason}`.includes('recovery.after') &&
        outcome?.outcome !== 'rollback'
      )
        this.counts.repaired++;
      if (outcome?.outcome === 'done') return true;
      if (outcome?.outcome === 'rolled-back' || decision?.decision === 'abort') return false;
      if (decision === undefined && queued.length === 0) return false;
      await sleep(1_000);
    }
  }

  async #stateFile({ token }: PreparedJob, name: string): Promise<StateFile | undefined> {
    const text = await this.lake.read(`${staging}/${token}/0/${name}.json`);
    return text === undefined ? undefined : (JSON.parse(text) as StateFile);
  }

  async #read(table: string): Promise<Table> {
    const keys = (await this.lake.list(table)).filter((key) => !key.endsWith('/_SUCCESS'));
    return Object.fromEntries(
      await Promise.all(keys.map(async (key) => [key, await this.lake.read(key)] as const)),
    ) as Table;
  }
}

it.concurrent.for([
  ['a real S3 server', s3Lake],
  ['a disk', diskLake],
] as const)(
  'concurrent overwrites and appends on %s keep the table consistent although daemons are killed',
  { timeout: (roundsPerTable * 4 + 10) * 60_000 },
  async ([name, start], { onTestFinished }) => {
    const lake = await start();
    const fleet = new Fleet({ ...lake.keys, recovery: { after: '15s' } }, 3);
    onTestFinished(async () => {
      await fleet.stop();
      await lake.stop();
    });
    const rounds = new Rounds(lake, fleet);
    await Promise.all(
      Array.from({ length: tables }, (_, table) => rounds.play(`t${table}`, new SeededRandom(table + 1))),
    );
    console.info(
      `${name}: ${JSON.stringify({ rounds: tables * roundsPerTable, kills: fleet.kills, ...rounds.counts })}`,
    );
    expect(fleet.kills).toBeGreaterThan(0);
    expect(rounds.counts.committed).toBeGreaterThan(tables * roundsPerTable);
  },
);
