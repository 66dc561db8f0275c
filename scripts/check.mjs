// npm run check: the static checks and the unit tests, which are the quickest part of npm test.
import { printSummary } from './lib/report.mjs';
import { stopOnSignals } from './lib/run.mjs';
import { runSuites } from './lib/run-suites.mjs';
import { select } from './lib/selection.mjs';

stopOnSignals();
printSummary(await runSuites(select({ only: ['check', 'unit'] }), 'npm run check'));
