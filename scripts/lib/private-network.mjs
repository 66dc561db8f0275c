// Keeps servers off the network that have no setting for their address, such as YARN's application masters.
import { run, say } from './run.mjs';

const namespace = [
  '--map-root-user',
  '--net',
  'sh',
  '-c',
  'PATH=$PATH:/sbin ip link set lo up && exec "$@"',
  'sh',
];
/** Hadoop connects to the host's name, which must therefore have a loopback address. */
const probe = 'require("node:net").createServer().listen(0, require("node:os").hostname()).unref()';

/**
 * Wraps a command so that it runs in a network namespace with only the loopback interface. The command cannot download.
 * @param {string[]} command the program and its arguments
 * @returns {Promise<string[]>} the unchanged command if this system has no such namespace
 */
export async function inPrivateNetwork(command) {
  try {
    await run('unshare', [...namespace, process.execPath, '-e', probe]);
    return ['unshare', ...namespace, ...command];
  } catch (error) {
    say(error.message);
    console.log('Warning: no network namespace is available, so a suite will listen on all interfaces.');
    return command;
  }
}
