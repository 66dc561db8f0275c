// npm run check: the part of npm test that takes less than a minute and needs only Node.js, Java and Maven.
import { stopOnSignals } from './lib/run.mjs';
import { runSuites } from './lib/run-suites.mjs';

stopOnSignals();
await runSuites(['check', 'unit'], 'npm run check', { everything: process.env.CI !== undefined });
