// Preloaded into an engine that writes to a disk. It sends SIGKILL at the nth change to the disk after the commit has
// begun. A commit to a disk is too fast for another process to hit a chosen step.
import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';

const { KILL_AT_WRITE, KILL_DAEMON } = process.env;
let writes = 0;
for (const name of ['link', 'rename', 'unlink']) {
  const change = fs[name];
  fs[name] = (...paths) => {
    const target = String(paths.at(-1));
    const isStep = /\/day=\d\/|_SUCCESS$|\.queue\/[^.]|\/(plan-\w+|decision\.json|outcome\.json)$/.test(
      target,
    );
    if (isStep && (writes > 0 || target.includes('.intent.')) && ++writes === Number(KILL_AT_WRITE)) {
      if (process.argv.includes('internal-python')) process.kill(process.ppid, 'SIGKILL');
      if (KILL_DAEMON === 'true') process.kill(process.pid, 'SIGKILL');
    }
    return change(...paths);
  };
}
syncBuiltinESMExports();
