// Runs the steps of a script. Progress goes to stderr, and a step's output is shown only if the step fails. This module
// runs before `npm ci`, so it imports no packages.
import { spawn } from 'node:child_process';
import { AsyncLocalStorage } from 'node:async_hooks';
import { readFileSync } from 'node:fs';
import { setPriority } from 'node:os';

const beatMs = 30_000;
/** The child processes that are running. */
const running = new Set();
/** @type {string | undefined} the signal that is stopping this process, if any */
let stoppedBy;
/** The start time of each running step, keyed by its title. */
const steps = new Map();
let beat;

/**
 * Collects the output of one task's commands, so that concurrent tasks do not mix their output.
 * @typedef {object} Sink
 * @property {(text: string) => void} write
 * @property {number} cpuSeconds the CPU time of the commands that have exited, if the system reports it
 * @property {number} [niceness] the commands' nice value; a higher value means a lower CPU priority
 * @property {string} file where the output goes
 * @property {Record<string, string>} env variables for the commands
 * @property {AbortSignal} [signal] kills the commands
 */

/** @type {AsyncLocalStorage<Sink>} */
const sinks = new AsyncLocalStorage();

/**
 * Runs `work`, and sends the output of every command that it starts to `sink`.
 * @template T
 * @param {Sink} sink
 * @param {() => Promise<T>} work
 * @returns {Promise<T>}
 */
export function withSink(sink, work) {
  return sinks.run(sink, work);
}

/** @returns {string} the file of the current sink */
export function logFile() {
  return sinks.getStore().file;
}

/** Writes a line to the current sink, or to stdout if there is none. */
export function say(line) {
  (sinks.getStore() ?? process.stdout).write(`${line}\n`);
}

/**
 * Runs `work` as a step. Prints its start, a periodic progress line, and its duration. A sink gets only the start.
 * @template T
 * @param {string} title
 * @param {() => Promise<T>} work
 * @returns {Promise<T>}
 */
export async function step(title, work) {
  if (sinks.getStore() !== undefined) {
    say(title);
    return work();
  }
  const started = performance.now();
  const seconds = () => `${((performance.now() - started) / 1000).toFixed(1)} s`;
  process.stderr.write(`> ${title} …\n`);
  steps.set(title, started);
  beat ??= setInterval(printRunningSteps, beatMs);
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

function printRunningSteps() {
  const now = performance.now();
  const lines = [...steps].map(([title, since]) => `${title}: ${((now - since) / 1000).toFixed(0)} s so far`);
  process.stderr.write(`  … ${lines.join('\n    ')}\n`);
}

/**
 * On SIGINT, SIGTERM or SIGHUP, forwards the signal to the running commands and their descendants. Then waits for the
 * commands and exits with 128 plus the signal number, as a shell does.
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
        // The daemon treats SIGHUP as a reload, so send SIGTERM instead.
        signalGroup(child, signal === 'SIGHUP' ? 'SIGTERM' : signal);
      }
    });
  }
}

/** Signals the whole process group. Killing only a test runner would leave its workers and their servers running. */
function signalGroup(child, signal) {
  try {
    process.kill(-child.pid, signal);
  } catch {
    // The process group has already exited.
  }
}

/**
 * Runs a command and captures its output. If the command fails, the error includes the last lines of that output.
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
 * @returns {Promise<number>} its exit code; 1 if a signal killed it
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
 * Runs a command and streams its output. Returns its exit code and the end of its stdout.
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
  // After a signal, a caller whose command was killed would start its next command while others are still exiting.
  if (stoppedBy !== undefined) throw new Error(`stopped by ${stoppedBy}`);
  const sink = sinks.getStore();
  sink?.signal?.throwIfAborted();
  const env = { ...process.env, ...sink?.env, ...options.env };
  // `detached` gives the child its own process group, which `signalGroup` needs.
  const child = spawn(command, args, { cwd: options.cwd, env, stdio, detached: true });
  running.add(child);
  if (sink?.niceness > 0 && child.pid !== undefined) {
    try {
      setPriority(child.pid, sink.niceness);
    } catch {
      // The child has already exited, or the system does not allow the change.
    }
  }
  const kill = () => signalGroup(child, 'SIGKILL');
  sink?.signal?.addEventListener('abort', kill);
  child.on('exit', () => {
    const seconds = cpuSecondsOfExitedChildren();
    if (sink !== undefined) sink.cpuSeconds += seconds;
  });
  child.on('close', () => {
    running.delete(child);
    sink?.signal?.removeEventListener('abort', kill);
  });
  return child;
}

let cpuTicksSeen = 0;

/**
 * Returns the CPU time of the children that exited since the last call, including the descendants that they waited for.
 * Returns 0 on systems without /proc.
 */
function cpuSecondsOfExitedChildren() {
  try {
    // Skip the program name, which is in parentheses and may contain spaces.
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
