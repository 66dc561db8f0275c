import type { Command } from '../command.js';
import { daemonOption, endpointOption } from '../root-argument.js';

export const publishCommand: Command = {
  name: 'publish',
  usage: 'SOURCE DESTINATION',
  summary:
    'Upload a local directory or file as one job, so that all its files are published or none. It needs no daemon.',
  options: {
    mode: {
      type: 'string',
      placeholder: 'MODE',
      words: ['append', 'overwrite', 'fail'],
      doc: 'What to do with existing data. append (the default) keeps it, except for files with the same names. overwrite deletes it. fail publishes nothing if there is any.',
    },
    scope: {
      type: 'string',
      placeholder: 'SCOPE',
      words: ['destination', 'partitions'],
      doc: 'Where the mode applies: in the whole destination (the default), or only in the partitions that get new files.',
    },
    partition: {
      type: 'string',
      placeholder: 'DIRECTORY',
      isList: true,
      doc: 'Overwrite exactly this partition of the destination, such as day=1, even if the source has no file for it. May be repeated. The source must have no data file outside these partitions.',
    },
    'idempotency-key': {
      type: 'string',
      placeholder: 'KEY',
      doc: 'Publish once, however often the command runs with this key and destination. A repeated run succeeds and changes nothing.',
    },
    'dry-run': { type: 'boolean', doc: 'List what would be uploaded and deleted, and change nothing.' },
    json: {
      type: 'boolean',
      doc: 'Print the result as a JSON object. A dry run first prints one object per file.',
    },
    'skip-hidden': { type: 'boolean', doc: 'Leave out files and directories whose names start with a dot.' },
    'allow-empty': { type: 'boolean', doc: 'Publish even if the directory has no data files.' },
    force: {
      type: 'boolean',
      doc: 'Let an overwrite replace a whole bucket or your home directory, or delete a directory’s other files although the source is a single file.',
    },
    'success-marker': {
      type: 'boolean',
      isOn: true,
      doc: 'Do not write an empty _SUCCESS after the last file.',
    },
    manifest: {
      type: 'boolean',
      doc: 'Replace _manifest.json, through which readers see all old files or all new ones.',
    },
    'content-type': { type: 'string', placeholder: 'TYPE', doc: 'Set the Content-Type of every file.' },
    'content-encoding': {
      type: 'string',
      placeholder: 'CODING',
      doc: 'Set the Content-Encoding of every file. This does not compress the files.',
    },
    'cache-control': { type: 'string', placeholder: 'VALUE', doc: 'Set the Cache-Control of every file.' },
    tag: {
      type: 'string',
      placeholder: 'KEY=VALUE',
      isList: true,
      doc: 'Add an object tag to every file. May be repeated.',
    },
    metadata: {
      type: 'string',
      placeholder: 'KEY=VALUE',
      isList: true,
      doc: 'Add user metadata to every file. May be repeated.',
    },
    ...endpointOption,
    ...daemonOption,
  },
  takesConfig: true,
  // The daemon should not hold the client's code in memory.
  run: async (parsed, deps) => (await import('./run-publish.js')).runPublish(parsed, deps),
};
