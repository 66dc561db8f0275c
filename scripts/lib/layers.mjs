// Which files may import which folders and packages. The linter enforces these rules.

/** For each folder of src, the other folders that it may import. All other imports are forbidden. */
const layers = {
  core: [],
  ports: ['core'],
  app: ['core', 'ports'],
  adapters: ['core', 'ports'],
  config: ['core'],
  observability: ['core', 'ports'],
  rpc: ['core', 'ports', 'app', 'config', 'adapters/system'],
  page: ['core', 'ports', 'app', 'config', 'observability', 'rpc'],
  staging: ['core', 'ports', 'app', 'adapters', 'config'],
  client: ['core', 'ports', 'app', 'adapters', 'config', 'rpc'],
};
/** The modules of src/app. Each may import only the modules that follow it in this list. */
const appModules = [
  'app',
  'server-info',
  'reads',
  'undo',
  'operator',
  'gc',
  'job',
  'decision',
  'repair',
  'publication',
  'history',
  'damage',
  'reruns',
  'turn',
  'task',
  'cleanup',
  'uploads',
  'directories',
  'requests',
  'task-records',
  'records',
  'context',
  'support',
];

/** The files of src/app that may import `unfenced`, each with the reason why a late request of theirs loses no data. */
export const unfencedFiles = [
  'turn/fence.ts', // is the fence
  'records/record-store.ts', // writes the records in a staging root
  'publication/manifests.ts', // creates a manifest before the decision, only if there is none
  'directories/remove-directories.ts', // deletes empty real directories, and uncommitted blocks if their name has no file
  'job/setup-job.ts', // deletes the old success marker, only if it is unchanged
  'support/delete-nothing.ts', // deletes a key that does not exist
  'reads/check-store.ts', // writes and deletes an empty object of its own
].map((file) => `src/app/${file}`);

/** Within src, only the listed paths may import these packages. */
const confinedPackages = [
  {
    name: /^(@grpc\/|grpc-health-check)/,
    paths: [
      'rpc/',
      'cli/',
      'client/',
      'index.ts',
      'main.ts',
      'wiring/build-app.ts',
      'wiring/command-line.ts',
    ],
  },
  // rest-answers.ts uses the SDK's XML parser.
  { name: /^@(aws-sdk|smithy)\//, paths: ['adapters/s3/', 'adapters/sdk/', 'adapters/rest/rest-answers.ts'] },
  { name: /^ali-oss/, paths: ['adapters/oss/', 'adapters/sdk/'] },
  { name: /^google-auth-library/, paths: ['adapters/gcs/'] },
  { name: /^@azure\//, paths: ['adapters/azure/'] },
  { name: /^(winston|prom-client|@opentelemetry\/)/, paths: ['observability/'] },
];

/**
 * @param {string} file the importing file, relative to the repository
 * @param {string} target a package, or a file relative to the repository
 * @returns {string | undefined} why the import is forbidden
 */
export function importProblem(file, target) {
  if (file.startsWith('scripts/') && /^(test|bench)\//.test(target))
    return 'Tests import scripts. A script starts test code as a program.';
  if (!file.startsWith('src/')) return undefined;
  if (target.startsWith('src/')) return layerProblem(file, target) ?? appModuleProblem(file, target);
  const paths = confinedPackages.find(({ name }) => name.test(target))?.paths;
  if (paths === undefined || paths.some((path) => file.startsWith(`src/${path}`))) return undefined;
  return `Only these paths of src may import ${target}: ${paths.join(', ')}.`;
}

/** @type {typeof importProblem} */
function layerProblem(file, target) {
  const [, folder] = file.split('/');
  const allowed = layers[folder];
  if (allowed === undefined || [folder, ...allowed].some((each) => target.startsWith(`src/${each}/`)))
    return undefined;
  return `src/${folder} may import ${allowed.length === 0 ? 'no other folder of src' : `only ${allowed.join(', ')}`}.`;
}

/** @type {typeof importProblem} */
function appModuleProblem(file, target) {
  const [index, imported] = [file, target].map((path) =>
    appModules.indexOf(/^src\/app\/([^/.]+)/.exec(path)?.[1]),
  );
  if (index === -1)
    return file.startsWith('src/app/') ? 'Add this module to scripts/lib/layers.mjs.' : undefined;
  if (imported === -1 || imported >= index) return undefined;
  return `src/app/${appModules[index]} may import only these modules of src/app: ${appModules.slice(index + 1).join(', ')}.`;
}
