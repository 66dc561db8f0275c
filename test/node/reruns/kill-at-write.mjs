// Preloaded into an engine that writes to a disk. It sends SIGKILL at the nth change to the disk after the commit has
// begun. A commit to a disk is too fast for another process to hit a chosen step.
import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';

const { KILL_AT_WRITE, KILL_DAEMON, _COMMITBRIDGE_DRIVER_PID } = process.env;
// Python is its daemon's parent, and Spark's plugin names the driver. `publish` has no separate driver.
const driver = process.argv.includes('internal-python') ? process.ppid : _COMMITBRIDGE_DRIVER_PID;
let writes = 0;
for (const name of ['link', 'rename', 'unlink']) {
  const change = fs[name];
  fs[name] = (...paths) => {
    const target = String(paths.at(-1));
    const isStep = /\/day=\d\/|_SUCCESS$|\.queue\/[^.]|\/(plan-\w+|decision\.json|outcome\.json)$/.test(
      target,
    );
    if (isStep && (writes > 0 || target.includes('.intent.')) && ++writes === Number(KILL_AT_WRITE)) {
      if (driver !== undefined) process.kill(Number(driver), 'SIGKILL');
      if (KILL_DAEMON === 'true') process.kill(process.pid, 'SIGKILL');
    }
    return change(...paths);
  };
}
syncBuiltinESMExports();
