// Vitest loads this file before each test file of a project whose files share a worker.
// Each round of a poll advances the worker's fake timers, also if another file has installed them since.
import { afterEach } from 'vitest';
import { requireNoRunningPoll } from './running-polls.js';

afterEach(requireNoRunningPoll);
