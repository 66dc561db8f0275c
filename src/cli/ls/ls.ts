import type { Command } from '../command.js';
import { daemonOption, endpointOption } from '../root-argument.js';

export const lsCommand: Command = {
  name: 'ls',
  usage: 'DIRECTORY',
  summary:
    'List the data files below a directory or URI, with each job included completely or not at all. It needs no daemon and writes nothing.',
  options: {
    json: { type: 'boolean', doc: 'Print one JSON object per file, with its URI, size and date.' },
    ...endpointOption,
    ...daemonOption,
  },
  takesConfig: true,
  // The daemon should not hold the client's code in memory.
  run: async (parsed, deps) => (await import('./run-ls.js')).runLs(parsed, deps),
};
