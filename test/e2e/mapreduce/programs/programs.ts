import { ownTools } from '../../../support/hadoop/tool-shell.js';

/** The class of a `Tool` and its arguments. */
type Command = readonly [tool: string, ...args: string[]];

export interface Program {
  /** The input is a directory with two text files, whose lines are sorted and have a unique key before a tab. */
  readonly commands: (input: string, output: string) => readonly Command[];
  /** What stock Hadoop leaves below the output. Two runs that write nothing must not pass as equal. */
  readonly files: readonly string[];
  /** The exit code of each command. The default is 0. */
  readonly exitCodes?: readonly number[];
  /** The program selects a committer itself, so the site file does not apply. */
  readonly hasOwnCommitter?: true;
  /** The program moves the committed files elsewhere, without the job's `_SUCCESS`. */
  readonly movesItsOutput?: true;
  /** The program works only if its output is on the default file system. */
  readonly needsDefaultFs?: true;
  /** Matches the text in its files that differs from run to run. */
  readonly varies?: RegExp;
}

const examples = 'org.apache.hadoop.examples';
const hadoop = 'org.apache.hadoop';
const text = `${hadoop}.io.Text`;
const twoReducers = '-Dmapreduce.job.reduces=2';
const keyedInput = ['-inFormat', `${hadoop}.mapreduce.lib.input.KeyValueTextInputFormat`];
const sorted = ['-r', '2', ...keyedInput, '-outKey', text, '-outValue', text];
const formats = `${hadoop}.mapreduce.lib.output`;
const joined = ['-r', '2', ...keyedInput, '-outKey', text, '-outFormat', `${formats}.TextOutputFormat`];

/** The files of a job with two tasks. `#` stands for a task's number. */
function twoOf(...names: string[]): string[] {
  return [
    '_SUCCESS',
    ...names.flatMap((name) => ['00000', '00001'].map((task) => name.replaceAll('#', task))),
  ];
}

function below(directory: string, files: readonly string[]): string[] {
  return files.map((file) => `${directory}/${file}`);
}

function example(name: string, files: readonly string[], ...options: string[]): Program {
  return { commands: (input, output) => [[`${examples}.${name}`, ...options, input, output]], files };
}

function stream(input: string, output: string, ...options: string[]): Command {
  return [`${hadoop}.streaming.StreamJob`, ...options, '-input', input, '-output', output];
}

function streaming(files: readonly string[], ...options: string[]): Program {
  return { commands: (input, output) => [stream(input, output, ...options)], files };
}

function convert(api: 'mapreduce' | 'mapred', rows: string, format: string, files: string[]): Program {
  const tool = `${ownTools}.${api === 'mapred' ? 'OldConvert' : 'Convert'}`;
  return { commands: (input, output) => [[tool, rows, format, input, output]], files };
}

function habit(name: string, files: readonly string[]): Program {
  return { commands: (input, output) => [[`${ownTools}.Habit`, name, `${input}/b`, output]], files };
}

function sqoop(output: string, ...options: string[]): Command {
  return [`${ownTools}.SqoopImport`, output, ...options];
}

const oneReducer = ['_SUCCESS', 'part-r-00000'];
const upperCase = ['-mapper', 'tr a-z A-Z'];
const mapOnly = ['-numReduceTasks', '0'];
const distCp = `${hadoop}.tools.DistCp`;

/** Programs and output formats from Maven. Only the jobs in `ownTools` are this project's. */
export const programs = {
  'TeraGen, TeraSort and TeraValidate': {
    commands: (_input, output) => [
      [`${examples}.terasort.TeraGen`, '-Dmapreduce.job.maps=1', '2000', `${output}/rows`],
      [`${examples}.terasort.TeraSort`, twoReducers, `${output}/rows`, `${output}/sorted`],
      [`${examples}.terasort.TeraValidate`, `${output}/sorted`, `${output}/report`],
    ],
    files: [
      ...below('rows', ['_SUCCESS', 'part-m-00000']),
      ...below('sorted', ['_partition.lst', ...twoOf('part-r-#')]),
      ...below('report', oneReducer),
    ],
  },
  MultiFileWordCount: example('MultiFileWordCount', oneReducer),
  // This example reads its output as soon as the job has ended.
  WordMean: { ...example('WordMean', oneReducer), needsDefaultFs: true },
  'Sort into sequence files': example('Sort', twoOf('part-r-#'), ...sorted),
  'Sort into map files': example(
    'Sort',
    twoOf('part-r-#/data', 'part-r-#/index'),
    ...sorted,
    '-outFormat',
    `${formats}.MapFileOutputFormat`,
  ),
  Join: {
    commands: (input, output) => [
      [`${examples}.Join`, ...joined, '-joinOp', 'outer', `${input}/a`, `${input}/b`, output],
    ],
    files: twoOf('part-r-#'),
  },
  'Grep, which chains two jobs': {
    commands: (input, output) => [[`${examples}.Grep`, input, output, 'b[a-z]+']],
    files: oneReducer,
  },
  'a second run into the same directory': {
    commands: (input, output) => [
      [`${examples}.MultiFileWordCount`, `${input}/a`, output],
      [`${examples}.MultiFileWordCount`, `${input}/b`, output],
    ],
    exitCodes: [0, 1],
    files: oneReducer,
  },

  'Streaming with reducers': streaming(twoOf('part-#'), twoReducers, ...upperCase, '-reducer', 'cat'),
  'Streaming with compressed output': streaming(
    twoOf('part-#.bz2'),
    '-Dmapreduce.output.fileoutputformat.compress=true',
    `-Dmapreduce.output.fileoutputformat.compress.codec=${hadoop}.io.compress.BZip2Codec`,
    ...upperCase,
    ...mapOnly,
  ),
  'Streaming with empty output': streaming(twoOf('part-#'), '-mapper', 'sed d', ...mapOnly),
  'Streaming with lazy, empty output': streaming(['_SUCCESS'], '-mapper', 'sed d', ...mapOnly, '-lazyOutput'),
  'Streaming with MultipleTextOutputFormat': streaming(
    twoOf('part-#'),
    ...upperCase,
    ...mapOnly,
    '-outputformat',
    `${hadoop}.mapred.lib.MultipleTextOutputFormat`,
  ),
  'Streaming with a failing script': {
    ...streaming([], '-Dmapreduce.map.maxattempts=1', '-mapper', 'false', ...mapOnly),
    exitCodes: [1],
  },

  DistCp: {
    commands: (input, output) => [[distCp, input, output]],
    files: ['a', 'b'],
    hasOwnCommitter: true,
  },
  'DistCp with -update and -delete': {
    commands: (input, output) => [
      [distCp, `${input}/a`, `${output}/old`],
      [distCp, '-update', '-delete', '-direct', '-skipcrccheck', input, output],
    ],
    files: ['a', 'b'],
    hasOwnCommitter: true,
  },
  'a Hadoop archive': {
    commands: (input, output) => [
      [`${hadoop}.tools.HadoopArchives`, '-archiveName', 'lines.har', '-p', input, output],
    ],
    files: below('lines.har', ['_SUCCESS', '_index', '_masterindex', 'part-0']),
    // S3A reports the current time as a directory's modification time.
    varies: /(?<= dir )\d+/g,
  },

  'Avro with a named output': convert(
    'mapreduce',
    'AVRO',
    'org.apache.avro.mapreduce.AvroKeyOutputFormat',
    twoOf('part-m-#.avro', 'copies/copy-m-#.avro'),
  ),
  'Avro with the mapred API': convert(
    'mapred',
    'AVRO',
    'org.apache.avro.mapred.AvroOutputFormat',
    twoOf('part-#.avro'),
  ),
  'Avro from Streaming': streaming(
    twoOf('part-#.avro'),
    ...upperCase,
    ...mapOnly,
    '-outputformat',
    'org.apache.avro.mapred.AvroTextOutputFormat',
  ),
  ORC: convert('mapreduce', 'ORC', 'org.apache.orc.mapreduce.OrcOutputFormat', twoOf('part-m-#.orc')),
  'ORC with the mapred API': {
    ...convert('mapred', 'ORC', 'org.apache.orc.mapred.OrcOutputFormat', twoOf('part-#')),
    needsDefaultFs: true,
  },
  Parquet: {
    ...convert('mapreduce', 'PARQUET', 'org.apache.parquet.hadoop.example.ExampleOutputFormat', [
      ...twoOf('part-m-#.parquet'),
      '_common_metadata',
      '_metadata',
    ]),
    hasOwnCommitter: true,
  },
  'Parquet with the mapred API': convert(
    'mapred',
    'PARQUET',
    'org.apache.parquet.hadoop.mapred.DeprecatedParquetOutputFormat',
    twoOf('part-#-m-#.parquet'),
  ),

  'Crunch with three targets': {
    commands: (input, output) => [[`${ownTools}.CrunchPipeline`, input, output]],
    files: [
      ...below('copy', ['_SUCCESS', 'part-m-00000']),
      ...below('sequence', oneReducer),
      ...below('text', oneReducer),
    ],
    movesItsOutput: true,
    needsDefaultFs: true,
  },
  // Sqoop runs only one map under LocalJobRunner.
  Sqoop: { commands: (_input, output) => [sqoop(output)], files: ['_SUCCESS', 'part-m-00000'] },
  'Sqoop with --delete-target-dir and compression': {
    commands: (_input, output) => [sqoop(output), sqoop(output, '--delete-target-dir', '--compress')],
    files: ['_SUCCESS', 'part-m-00000.gz'],
    needsDefaultFs: true,
  },
  'Sqoop with --append': {
    commands: (_input, output) => [sqoop(output, '--append'), sqoop(output, '--append')],
    files: ['part-m-00000', 'part-m-00001'],
    movesItsOutput: true,
    needsDefaultFs: true,
  },

  'a task that copies a file to the output directory': habit('copy', ['_SUCCESS', 'model', 'part-00000']),
  'a task with a work directory for rejected rows': habit('rejects', [
    '_SUCCESS',
    ...below('_rejects', ['by-copy', 'by-own']),
    'part-00000',
  ]),
  'a new mapper and an old reducer': habit('old-reducer', ['_SUCCESS', 'part-00000']),
  'an old mapper with a side file, and a new reducer': habit('old-mapper', [...oneReducer, 'side']),
} satisfies Record<string, Program>;

export type ProgramName = keyof typeof programs;
