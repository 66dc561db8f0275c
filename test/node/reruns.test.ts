import { expect, it } from 'vitest';
import { byDepth } from '../../scripts/lib/depth.mjs';
import fc, { seed } from '../support/fast-check.js';
import { digests, Disk, startCommand, type Files } from './lakes.js';
import { programsOn } from './reruns/programs.js';
import { tableOnDisk, tableOnS3, type Kill, type Table } from './reruns/tables.js';

/** Kills a real job in its commit, lets an impatient user act, and runs the job again at once with default settings. */

const roundsPerStore = byDepth(3, 25);
const disk = new Disk();

interface Round extends Kill {
  readonly mode: 'append' | 'overwrite';
  /** With `existing`, the table has files of the job's names already. */
  readonly names: 'new' | 'same' | 'existing';
  readonly action: 'nothing' | 'copy the rest' | 'delete its files' | 'rewrite the table' | 'jobs repair';
  readonly hasInlineFiles: boolean;
}

const anyRound: fc.Arbitrary<Round> = fc.record({
  // Every commit of 12 files has at least 19 writes: two in the queue, the plan, the decision, the marker and two outcomes.
  atWrite: fc.integer({ min: 2, max: 19 }),
  hitsDaemon: fc.boolean(),
  mode: fc.constantFrom('append', 'overwrite'),
  names: fc.constantFrom('new', 'same', 'existing'),
  action: fc.constantFrom(
    'nothing',
    'nothing',
    'nothing',
    'copy the rest',
    'delete its files',
    'rewrite the table',
    'jobs repair',
  ),
  hasInlineFiles: fc.boolean(),
});

const clients = programsOn(disk);

function filesOf({ hasInlineFiles }: Pick<Round, 'hasInlineFiles'>, name: string, version: string): Files {
  const entries = Array.from({ length: 12 }, (_, index): [string, string] => [
    `day=${index % 3}/${name}-${index}`,
    `${version} ${index}`.padEnd(hasInlineFiles && index % 2 === 0 ? 0 : 20_000),
  ]);
  return Object.fromEntries(entries);
}

/** Returns what an append may find in the table once the dead job has been ended. */
async function actImpatiently(table: Table, round: Round, old: Files, killed: Files): Promise<Files[]> {
  const visible = await table.read();
  const missing = Object.entries(killed).filter(([name]) => !(name in visible));
  const both = { ...old, ...killed };
  switch (round.action) {
    case 'copy the rest':
      await table.write(Object.fromEntries(missing));
      if (missing.length > 0) return [both];
      break;
    case 'delete its files':
      await table.remove(Object.keys(killed));
      return [old];
    case 'rewrite the table': {
      const other = filesOf(round, 'other', 'other');
      await table.remove(Object.keys(visible));
      await table.write({ ...other, _SUCCESS: '' });
      return [other];
    }
    case 'jobs repair': {
      const { stdout } = await startCommand(['jobs', 'list', table.uri, '--json'], table.env).result;
      const jobs = stdout
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line) as { token: string; destination: string });
      const { token } = jobs.find(({ destination }) => destination.endsWith(table.uri))!;
      const { code, stderr } = await startCommand(['jobs', 'repair', token, table.uri], table.env).result;
      expect(code, stderr).toBe(0);
      break;
    }
    case 'nothing':
      break;
  }
  // An append that died after publishing all its files may be kept.
  return missing.length === 0 ? [old, both] : [old];
}

async function play(client: keyof typeof clients, table: Table, round: Round): Promise<string> {
  const { mode, names, atWrite } = round;
  const old = filesOf(round, names === 'existing' ? 'a' : 'old', 'old');
  const [killed, rerun] = [
    filesOf(round, 'a', 'killed'),
    filesOf(round, names === 'new' ? 'b' : 'a', 'rerun'),
  ];
  await table.write({ ...old, _SUCCESS: '' });
  // The user's other actions need a table that has stopped changing.
  const hitsDaemon = round.hitsDaemon || client === 'publish' || round.action !== 'nothing';
  const fatal = table.arm({ atWrite, hitsDaemon }, () => first.child.kill('SIGKILL'));
  const first = clients[client](disk.directoryWith(killed), table.uri, mode, { ...table.env, ...fatal });
  const died = await first.result;
  expect(first.child.signalCode, died.stderr).toBe('SIGKILL');

  const kept = await actImpatiently(table, round, old, killed);
  const { code, stderr } = await clients[client](disk.directoryWith(rerun), table.uri, mode, table.env)
    .result;
  expect(code, stderr).toBe(0);
  const allowed = (mode === 'append' ? kept : [{}]).map((files) =>
    digests({ ...files, ...rerun, _SUCCESS: '' }),
  );
  const found = await table.read();
  expect(allowed, `${Object.keys(found).join(' ')}\n${stderr}`).toContainEqual(found);
  return hitsDaemon ? stderr : '';
}

// The stores alternate, because rounds on S3 mostly wait for the requests of the killed process to expire.
const pairs = [
  ['publish', 'S3'],
  ['publish', 'a disk'],
  ['Python', 'S3'],
  ['Python', 'a disk'],
] as const;
const rounds = fc
  .sample(fc.noBias(anyRound), { numRuns: pairs.length * roundsPerStore, seed })
  .map((round, index) => [...pairs[index % pairs.length]!, round] as const);

it.concurrent.for(rounds)(
  'a rerun of %s on %s right after kill -9 gives the right table: %j',
  async ([client, store, round], { onTestFinished }) => {
    const table = store === 'S3' ? await tableOnS3() : tableOnDisk(disk);
    onTestFinished(() => table.close());
    expect(await play(client, table, round)).not.toMatch(store === 'S3' ? /may resume/ : /Waiting/);
  },
);

it.concurrent.each(['publish', 'Python'] as const)(
  '%s says why its rerun waits, and Ctrl-C ends the wait',
  async (client) => {
    const table = await tableOnS3();
    try {
      const source = disk.directoryWith(filesOf({ hasInlineFiles: true }, 'a', 'a'));
      const killed = clients[client](source, table.uri, 'append', table.env);
      table.arm({ atWrite: 8, hitsDaemon: true }, () => killed.child.kill('SIGKILL'));
      await killed.result;
      const { child, result } = clients[client](source, table.uri, 'append', table.env);
      child.stderr?.on('data', (chunk: Buffer) => chunk.includes('Waiting') && child.kill('SIGINT'));
      expect((await result).stderr).toMatch(/Waiting up to \d+ s for job \S+, because a request/);
      // After the wait, the outcome would be `rolled-back`.
      const outcomes = [...table.server.memory.entries('lake')].filter(([key]) =>
        key.endsWith('/outcome.json'),
      );
      expect(outcomes.map(([, { body }]): unknown => JSON.parse(Buffer.from(body).toString()))).toMatchObject(
        [{ outcome: 'rollback' }],
      );
    } finally {
      await table.close();
    }
  },
);
