import type { Command } from '../command.js';
import { endpointOption } from '../root-argument.js';

export const undoCommand: Command = {
  name: 'undo',
  usage: 'TOKEN URI',
  summary:
    'Remove the files that a job has added, and restore those that it has deleted or replaced. Without --yes, it only prints its plan.',
  options: {
    yes: { type: 'boolean', doc: 'Carry the plan out.' },
    json: { type: 'boolean', doc: 'Print the plan or the result as one JSON object.' },
    ...endpointOption,
  },
  takesConfig: true,
  // The daemon should not hold this code in memory.
  run: async (parsed, deps) => (await import('./run-undo.js')).runUndoCommand(parsed, deps),
};
