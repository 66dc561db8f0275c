// The entry point of the library. Importing it has no side effects: the engine and gRPC are loaded by the
// first job.
import { types } from 'node:util';
import type * as api from './client/api.js';
import type { Connection } from './client/connection.js';
import { chooseDaemon } from './client/daemon/daemon-options.js';
import { CommitbridgeError as ErrorClass, engineFailure, failure } from './client/errors.js';
import { checkJobOptions } from './client/job-options.js';
import { runJobOn } from './client/job.js';
import { runTaskOn } from './client/task.js';
import { withoutDaemon } from './client/wording.js';
import { ConfigError } from './config/config.js';
import { chosenStaging, parseDestination, spellDestination } from './config/destination/destination.js';
import { isCommitterError } from './core/errors.js';
import { fileList } from './core/destination/file-list.js';
import { checkIdempotencyKey } from './core/job/idempotency-key.js';

export type * from './client/api.js';

export const CommitbridgeError: typeof api.CommitbridgeError = ErrorClass;

export const runJob: typeof api.runJob = async (
  destination: string,
  ...rest: Arguments<api.JobOptions, api.JobWork>
) => {
  const [options, work] = withOptions(rest);
  const { uri, daemon } = await locate(destination, options, { readOnly: false });
  // Tasks go to other processes, so they must not carry the keys that can hold secrets.
  const { credentials, proxy, ...store } = options.store ?? {};
  const staging = await configured(() => chosenStaging(options.staging, process.env));
  const access = daemon === undefined ? { store, ...(staging !== undefined && { staging }) } : { daemon };
  return withConnection(uri, daemon, { store: options.store, staging }, (connection) =>
    runJobOn(connection, { destination: uri, options, client: 'node', access, listPaths: true }, work),
  );
};

export const runTask: typeof api.runTask = async (
  task: api.Task,
  ...rest: Arguments<api.TaskOptions, api.TaskWork>
) => {
  const [{ store, signal }, work] = withOptions(rest);
  if (typeof (task as Partial<api.Task> | undefined)?.name !== 'string')
    throw failure(
      'INVALID_FIELD',
      'the value is not a task: pass the result of job.task, parsed if it was sent as JSON',
    );
  return withConnection(
    task.destination,
    task.daemon,
    { store: { ...task.store, ...store }, staging: task.staging },
    (connection) => runTaskOn(connection, task, signal, work),
  );
};

export const files: typeof api.files = async (directory: string, given?: api.ReadOptions) => {
  const options = given ?? {};
  const unknown = Object.keys(options).find((name) => !['store', 'staging', 'daemon'].includes(name));
  if (unknown !== undefined)
    throw failure('INVALID_FIELD', `${unknown} is not an option of files(): use store, staging or daemon`);
  const { uri, daemon } = await locate(directory, options, { readOnly: true });
  const found = await configured(async () =>
    daemon === undefined
      ? (await import('./wiring/embedded-engine.js')).readInProcess(uri, options, process.env)
      : (await import('./client/daemon/read-through-daemon.js')).readThroughDaemon(daemon, uri),
  );
  return fileList(uri, found).map((file) => file.uri);
};

/** Checks the arguments, and returns the destination as a URI with the daemon that serves it, if any. */
async function locate(
  destination: string,
  options: api.JobOptions,
  access: { readonly readOnly: boolean },
): Promise<{ readonly uri: string; readonly daemon: api.Daemon | undefined }> {
  if (typeof destination !== 'string')
    throw failure(
      'INVALID_FIELD',
      `the destination must be a string, but its type is ${typeof destination}: pass a path or a URI, and convert a file URL with fileURLToPath()`,
    );
  checkJobOptions(options);
  await configured(() => checkIdempotencyKey(options.idempotencyKey));
  const daemon = chooseDaemon(options.daemon, destination, process.env);
  const uri = await configured(() =>
    spellDestination(parseDestination(destination, process.env, daemon === undefined), destination),
  );
  refuseStoreSettings(daemon, options);
  if (daemon !== undefined)
    await (await import('./wiring/same-store.js')).requireSameStore(daemon, uri, process.env, access);
  return { uri, daemon };
}

function refuseStoreSettings(daemon: api.Daemon | undefined, { store = {}, staging }: api.ReadOptions): void {
  if (daemon !== undefined && (Object.keys(store).length > 0 || staging !== undefined)) {
    throw failure(
      'INVALID_FIELD',
      `the daemon at ${daemon.endpoints} uses its own store settings: remove the "${staging === undefined ? 'store' : 'staging'}" option, or do not use a daemon`,
    );
  }
}

type Arguments<Options, Work> = [work: Work] | [options: Options, work: Work];

function withOptions<Options, Work>(given: Arguments<Options, Work>): [Partial<Options>, Work] {
  const [options, work] = given.length === 1 ? [{}, given[0]] : given;
  if (typeof work !== 'function')
    throw failure('INVALID_FIELD', 'the last argument must be the function that writes the files');
  // Calling a generator function runs none of its code, so an overwrite would empty the destination.
  if (types.isGeneratorFunction(work))
    throw failure(
      'INVALID_FIELD',
      'the function that writes the files must not be a generator: use an async function',
    );
  return [options ?? {}, work];
}

async function withConnection<T>(
  destination: string,
  daemon: api.Daemon | undefined,
  { store = {}, staging }: Pick<api.JobOptions, 'store' | 'staging'>,
  use: (connection: Connection) => Promise<T>,
): Promise<T> {
  refuseStoreSettings(daemon, { store, staging });
  const connection = await configured(async () =>
    daemon === undefined
      ? (await import('./wiring/embedded-engine.js')).startEngine(
          destination,
          { store, staging },
          process.env,
        )
      : (await import('./client/daemon/daemon-connection.js')).connectToDaemon(daemon, process.env),
  );
  try {
    return await use(connection);
  } finally {
    await connection.close();
  }
}

async function configured<T>(read: () => T | Promise<T>): Promise<T> {
  try {
    return await read();
  } catch (error) {
    if (isCommitterError(error)) throw engineFailure(error, withoutDaemon, error);
    throw error instanceof ConfigError ? failure('INVALID_FIELD', error.message, error) : error;
  }
}
