// Runs the steps of a script: one line of progress a step on stderr, and the output of a step only when it fails.
// Plain Node without dependencies: it runs before `npm ci`.
import { spawn } from 'node:child_process';
import { AsyncLocalStorage } from 'node:async_hooks';
import { readFileSync } from 'node:fs';
import { setPriority } from 'node:os';

const beatMs = 30_000;
/** The commands that run now. */
const running = new Set();
/** @type {string | undefined} the signal */
let stoppedBy;
/** When each step that goes on began, by its title. */
const steps = new Map();
let beat;

/**
 * Where commands write that are started for one thing among others that go on at the same time.
 * @typedef {object} Sink
 * @property {(text: string) => void} write
 * @property {number} cpuSeconds of all commands that have ended, as far as the system tells
 * @property {number} [niceness] how far they give way to others on the processors
 */

/** @type {AsyncLocalStorage<Sink>} */
const sinks = new AsyncLocalStorage();

/**
 * Does `work` with the output of all commands that it starts passed to `sink`.
 * @template T
 * @param {Sink} sink
 * @param {() => Promise<T>} work
 * @returns {Promise<T>}
 */
export function withSink(sink, work) {
  return sinks.run(sink, work);
}

/** Writes a line where the output of commands goes too. */
export function say(line) {
  (sinks.getStore() ?? process.stdout).write(`${line}\n`);
}

/**
 * Runs `work` as a step: says that it began, that it still goes on, and how long it took.
 * @template T
 * @param {string} title
 * @param {() => Promise<T>} work
 * @returns {Promise<T>}
 */
export async function step(title, work) {
  const started = performance.now();
  const seconds = () => `${((performance.now() - started) / 1000).toFixed(1)} s`;
  process.stderr.write(`> ${title} …\n`);
  steps.set(title, started);
  beat ??= setInterval(sayWhatGoesOn, beatMs);
  try {
    const result = await work();
    process.stderr.write(`  done: ${title} (${seconds()})\n`);
    return result;
  } catch (error) {
    process.stderr.write(`  FAILED: ${title} (${seconds()})\n`);
    throw error;
  } finally {
    steps.delete(title);
    if (steps.size === 0) {
      clearInterval(beat);
      beat = undefined;
    }
  }
}

function sayWhatGoesOn() {
  const now = performance.now();
  const lines = [...steps].map(([title, since]) => `${title}: ${((now - since) / 1000).toFixed(0)} s so far`);
  process.stderr.write(`  … ${lines.join('\n    ')}\n`);
}

/**
 * Passes a signal that ends this process on to the commands that run and all that they started, waits for them, and ends
 * with the exit code that a shell gives to it.
 */
export function stopOnSignals() {
  for (const [signal, exitCode] of Object.entries({ SIGINT: 130, SIGTERM: 143, SIGHUP: 129 })) {
    process.on(signal, () => {
      stoppedBy = signal;
      process.stderr.write(`\nStopped by ${signal}.\n`);
      if (running.size === 0) process.exit(exitCode);
      let left = running.size;
      for (const child of running) {
        child.once('close', () => {
          left -= 1;
          if (left === 0) process.exit(exitCode);
        });
        // A daemon takes SIGHUP for something else.
        signalGroup(child, signal === 'SIGHUP' ? 'SIGTERM' : signal);
      }
    });
  }
}

/** A runner of tests that is ended alone leaves its workers, and they their servers. */
function signalGroup(child, signal) {
  try {
    process.kill(-child.pid, signal);
  } catch {
    // It has ended.
  }
}

/**
 * Runs a command to its end. Its output is kept and only shown, in the error, when it fails.
 * @param {string} command
 * @param {string[]} args
 * @param {{ cwd?: string, env?: Record<string, string> }} [options]
 * @returns {Promise<string>} its stdout
 */
export function run(command, args, options = {}) {
  return new Promise((resolve, reject) => {
    const child = start(command, args, options, ['ignore', 'pipe', 'pipe']);
    let stdout = '';
    let all = '';
    child.stdout.setEncoding('utf8').on('data', (text) => {
      stdout += text;
      all += text;
    });
    child.stderr.setEncoding('utf8').on('data', (text) => {
      all += text;
    });
    child.on('error', (error) => {
      const missing = 'code' in error && error.code === 'ENOENT';
      reject(missing ? new Error(`'${command}' was not found on PATH.`) : error);
    });
    child.on('close', (code, signal) => {
      if (code === 0) return resolve(stdout);
      const tail = all.trimEnd().split('\n').slice(-40).join('\n');
      reject(new Error(`${command} ${args.join(' ')} failed (${signal ?? `exit code ${code}`}):\n${tail}`));
    });
  });
}

/**
 * Runs a command with its output passed through.
 * @param {string} command
 * @param {string[]} args
 * @param {{ cwd?: string, env?: Record<string, string> }} [options]
 * @returns {Promise<number>} its exit code; 1 when a signal ended it
 */
export async function passThrough(command, args, options = {}) {
  if (sinks.getStore() !== undefined) return (await passThroughKeepingTail(command, args, options)).exitCode;
  return new Promise((resolve, reject) => {
    const child = start(command, args, options, ['ignore', 'inherit', 'inherit']);
    child.on('error', reject);
    child.on('close', (code) => resolve(code ?? 1));
  });
}

/**
 * Runs a command to its end with its output shown as it comes, and keeps the last of what it wrote to stdout.
 * @param {string} command
 * @param {string[]} args
 * @param {{ cwd?: string, env?: Record<string, string> }} [options]
 * @returns {Promise<{ exitCode: number, tail: string }>}
 */
export function passThroughKeepingTail(command, args, options = {}) {
  const sink = sinks.getStore();
  return new Promise((resolve, reject) => {
    const child = start(command, args, options, ['ignore', 'pipe', sink === undefined ? 'inherit' : 'pipe']);
    let tail = '';
    child.stdout.setEncoding('utf8').on('data', (text) => {
      (sink ?? process.stdout).write(text);
      tail = (tail + text).slice(-4_096);
    });
    child.stderr?.setEncoding('utf8').on('data', (text) => sink?.write(text));
    child.on('error', reject);
    child.on('close', (code) => resolve({ exitCode: code ?? 1, tail }));
  });
}

function start(command, args, options, stdio) {
  // The end of one command is where the next one is started.
  if (stoppedBy !== undefined) throw new Error(`stopped by ${stoppedBy}`);
  const env = { ...process.env, ...options.env };
  // A process group of its own, for `signalGroup`.
  const child = spawn(command, args, { cwd: options.cwd, env, stdio, detached: true });
  running.add(child);
  const sink = sinks.getStore();
  if (sink?.niceness > 0 && child.pid !== undefined) {
    try {
      setPriority(child.pid, sink.niceness);
    } catch {
      // It has ended, or this system doesn't let us.
    }
  }
  child.on('exit', () => {
    const seconds = cpuSecondsOfTheEnded();
    if (sink !== undefined) sink.cpuSeconds += seconds;
  });
  child.on('close', () => running.delete(child));
  return child;
}

let cpuTicksSeen = 0;

/** Of the commands that have ended since the last call, and of all that they waited for; 0 where there is no /proc. */
function cpuSecondsOfTheEnded() {
  try {
    // The name of the program, in parentheses, may hold spaces.
    const fields = readFileSync('/proc/self/stat', 'utf8')
      .replace(/^.*\) /s, '')
      .split(' ');
    const ticks = Number(fields[13]) + Number(fields[14]);
    const seconds = (ticks - cpuTicksSeen) / 100;
    cpuTicksSeen = ticks;
    return seconds;
  } catch {
    return 0;
  }
}
