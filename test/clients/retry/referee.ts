import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { cases, type Case, type Fault } from './cases.js';
import { ScriptedEndpoint } from './scripted-endpoint.js';

/**
 * Runs the retry cases against the client whose test has started this program.
 *
 * Each line of stdout asks for one call, as `CALL ENDPOINTS CLOCK` with tabs in between. The test makes the
 * call, and writes one line to stdin: the error's message, or nothing after a success. At the end, this
 * program lists the failed cases on stderr, and exits with 1 if there are any. An argument names another call
 * that takes the place of CommitJob.
 *
 * No case waits in real time. CLOCK is a file with the time in milliseconds. The test makes its client read
 * the time there, and add to it instead of sleeping. This program adds the duration of each try.
 */
const [commitCall = 'CommitJob'] = process.argv.slice(2);
const home = mkdtempSync(join(tmpdir(), 'commitbridge-retry-'));
const clock = join(home, 'clock');
const replies = createInterface(process.stdin)[Symbol.asyncIterator]();
const now = (): number => Number(readFileSync(clock, 'utf8')) / 1_000;

/** The client may read the clock at any moment, so the file is replaced atomically. */
function setClock(seconds: number): void {
  writeFileSync(`${clock}.new`, String(Math.round(seconds * 1_000)));
  renameSync(`${clock}.new`, clock);
}

interface Try {
  readonly endpoint: number;
  readonly start: number;
  readonly end: number;
}

interface Result {
  readonly tries: readonly Try[];
  readonly error: string;
  readonly duration: number;
}

async function play({ call: wanted, steps, failsAllCalls, route }: Case): Promise<Result> {
  const call = wanted ?? commitCall;
  const script = (function* () {
    for (const step of steps) for (let done = 0; done < (step.times ?? 1); done++) yield step;
  })();
  const tries: Try[] = [];
  const faultAt = (endpoint: number, name: string): Fault | undefined => {
    // Status polls run concurrently with the call, so they must not move the clock.
    if (name !== call && !(failsAllCalls && name === 'GetServerInfo')) return undefined;
    const start = now();
    // A client that would never give up gets a success, which fails its case.
    const step = tries.length < 1_000 ? script.next().value : undefined;
    if (step?.seconds !== undefined) setClock(start + step.seconds);
    tries.push({ endpoint, start, end: now() });
    return step?.fault;
  };
  const endpoints = await Promise.all(
    (route ? [0, 1] : [0]).map((index) => ScriptedEndpoint.start((name) => faultAt(index, name))),
  );
  const addresses = endpoints.map(({ address }) => address).join(',');
  started.push(...endpoints);
  const start = now();
  let error = await ask(call, addresses);
  if (route) error ||= await ask(call, addresses);
  return { tries, error, duration: now() - start };
}

async function ask(call: string, addresses: string): Promise<string> {
  process.stdout.write(`${call}\t${addresses}\t${clock}\n`);
  const reply = await replies.next();
  if (reply.done === true) throw new Error("The client's test ended before the last case.");
  return reply.value;
}

function* complaintsOf(expected: Case, { tries, error, duration }: Result): Generator<string> {
  if (expected.error === undefined ? error !== '' : !expected.error.test(error))
    yield `the result is ${error === '' ? 'a success' : `"${error}"`}`;
  if (expected.tries !== undefined && tries.length !== expected.tries) yield `${tries.length} tries`;
  const route = tries.map(({ endpoint }) => endpoint).join();
  if (expected.route && route !== expected.route.join()) yield `the tries went to the endpoints ${route}`;
  const isOutside = (value: number, range: Case['pause']): boolean =>
    range !== undefined && (value < range[0] - 0.01 || value > range[1]);
  const pauses = tries.slice(1).map(({ start }, index) => start - tries[index]!.end);
  const pause = pauses.find((seconds) => isOutside(seconds, expected.pause));
  if (pause !== undefined) yield `a pause of ${pause.toFixed(2)} s`;
  if (isOutside(duration, expected.duration)) yield `the call took ${duration.toFixed(0)} s`;
}

/** Endpoints keep their ports until the end, because clients remember what they have seen at an address. */
const started: ScriptedEndpoint[] = [];
try {
  setClock(0);
  for (const each of cases) {
    const complaints = [...complaintsOf(each, await play(each))];
    if (complaints.length === 0) continue;
    process.stderr.write(`FAILED: ${each.name}: ${complaints.join('; ')}\n`);
    process.exitCode = 1;
  }
} finally {
  for (const endpoint of started) endpoint.stop();
  process.stdin.destroy();
  rmSync(home, { recursive: true });
}
