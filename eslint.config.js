import eslint from '@eslint/js';
import { createNodeResolver, importX } from 'eslint-plugin-import-x';
import tseslint from 'typescript-eslint';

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
  'reads',
  'operator',
  'gc',
  'job',
  'decision',
  'repair',
  'publication',
  'queue',
  'task',
  'cleanup',
  'uploads',
  'requests',
  'task-records',
  'records',
  'support',
];
const zones = Object.entries(layers).map(([folder, allowed]) => ({
  target: `./src/${folder}`,
  from: './src',
  except: [folder, ...allowed],
  message: `src/${folder} may import ${allowed.length === 0 ? 'no other folder of src' : `only ${allowed.join(', ')}`}.`,
}));

const appModuleZones = appModules.map((name, index) => ({
  target: `./src/app/${name}`,
  from: [...appModules.slice(0, index).map((other) => `./src/app/${other}`), './src/app/app.ts'],
  message: `src/app/${name} may import only these modules of src/app: ${appModules.slice(index + 1).join(', ')}.`,
}));

const clockMessage =
  'Use the Clock and Random ports for time and randomness, so that the engine can run in a simulation.';
const bannedGlobals = [
  ...['performance', 'setTimeout', 'setInterval', 'setImmediate'].map((name) => ({
    name,
    message: clockMessage,
  })),
  {
    name: 'console',
    message: 'Print results with src/cli/io.ts, and log everything else with the Logger port.',
  },
];
/** These forms read the clock. `new Date(ms)` is allowed, because it only converts a number. */
const bannedSyntax = [
  "NewExpression[callee.name='Date'][arguments.length=0]",
  "CallExpression[callee.name='Date']",
  "CallExpression[callee.object.name='Date'][callee.property.name='now']",
].map((selector) => ({ selector, message: clockMessage }));
const bannedSpread = {
  selector: "CallExpression[callee.property.name='push'] > SpreadElement",
  message:
    'push(...items) overflows the stack on a large job. Use pushAll from src/core/collections/push-all.ts.',
};
/**
 * On Node 20, every object built as `{ ...a, b }` gets its own hidden class. That fills the old generation with garbage
 * and slows down property reads.
 */
const bannedExtension = {
  selector: 'ObjectExpression[properties.length>1] > SpreadElement:first-child',
  message:
    'A leading spread is slow, and this code runs for every output file. Put the spread last, or use Object.assign({}, …).',
};
const noOpSpread = {
  selector: 'SpreadElement > :matches(ObjectExpression, ArrayExpression)',
  message: 'Spreading a literal has no effect. Write its items in place.',
};
const perFileHotPath = [
  'src/adapters/decorators/deadline.ts',
  'src/adapters/rest/{dialect,header-signer,rest-connection,rest-object-store}.ts',
  'src/adapters/{s3/s3,oss/oss}-signer.ts',
  'src/app/publication/{complete-file,make-visible}.ts',
  'src/app/requests/*.ts',
  'src/app/task/{open-file,sign-parts}.ts',
];
const vacuousMatch = ['Property', 'ArrayExpression'].map((parent) => ({
  selector: `CallExpression[callee.property.name='toMatchObject'] ${parent} > Literal[regex]`,
  message: 'In toMatchObject, a bare RegExp matches any value. Use expect.stringMatching.',
}));
const bannedProperties = [
  { object: 'Math', property: 'random', message: clockMessage },
  {
    object: 'process',
    property: 'env',
    message: 'Do not read process.env here. src/wiring/command-line.ts passes it to src/cli and src/config.',
  },
  {
    object: 'process',
    property: 'exit',
    message:
      'process.exit can drop pending log lines. Set process.exitCode in src/wiring/command-line.ts instead.',
  },
];
const bannedModules = {
  grpc: {
    group: ['@grpc/*', 'grpc-health-check'],
    message: 'Import gRPC only in src/rpc, src/cli and src/client.',
  },
  aws: { group: ['@aws-sdk/*', '@smithy/*'], message: 'Import the AWS SDK only in src/adapters/s3 and sdk.' },
  oss: { group: ['ali-oss', 'ali-oss/*'], message: 'Import ali-oss only in src/adapters/oss and sdk.' },
  google: { group: ['google-auth-library'], message: 'Import google-auth-library only in src/adapters/gcs.' },
  azure: { group: ['@azure/*'], message: 'Import the Azure SDK only in src/adapters/azure.' },
  winston: {
    group: ['winston', 'winston/*', 'prom-client'],
    message: 'Use the Logger and Metrics ports instead.',
  },
  opentelemetry: { group: ['@opentelemetry/*'], message: 'Use the Tracer port instead.' },
  timers: { group: ['node:timers', 'node:timers/*', 'timers', 'timers/*'], message: clockMessage },
};
const bannedNames = [
  {
    name: 'node:crypto',
    importNames: ['randomBytes', 'randomUUID', 'randomInt', 'randomFillSync', 'getRandomValues'],
    message: clockMessage,
  },
];

/** Returns all import bans except the named ones. A later ESLint entry replaces a rule's options instead of merging. */
function importBansWithout(...names) {
  const patterns = Object.entries(bannedModules)
    .filter(([name]) => !names.includes(name))
    .map(([, ban]) => ban);
  const paths = names.includes('random') ? [] : bannedNames;
  return ['error', { paths, patterns }];
}

export default tseslint.config(
  { ignores: ['dist/', 'node_modules/', 'java-shim/', 'src/rpc/generated/', '.cache/', 'test-results/'] },
  eslint.configs.recommended,
  { rules: { 'no-restricted-syntax': ['error', noOpSpread] } },
  {
    files: ['**/*.ts'],
    extends: [tseslint.configs.strictTypeChecked, tseslint.configs.stylisticTypeChecked],
    languageOptions: { parserOptions: { projectService: true, tsconfigRootDir: import.meta.dirname } },
    plugins: { 'import-x': importX },
    settings: {
      'import-x/ignore': ['node_modules'],
      'import-x/parsers': { '@typescript-eslint/parser': ['.ts'] },
      'import-x/resolver-next': [
        createNodeResolver({ extensions: ['.ts', '.js'], extensionAlias: { '.js': ['.ts', '.js'] } }),
      ],
    },
    rules: {
      '@typescript-eslint/no-floating-promises': 'error',
      '@typescript-eslint/no-misused-promises': 'error',
      '@typescript-eslint/switch-exhaustiveness-check': [
        'error',
        { considerDefaultExhaustiveForUnions: true },
      ],
      '@typescript-eslint/consistent-type-imports': ['error', { fixStyle: 'separate-type-imports' }],
      '@typescript-eslint/restrict-template-expressions': [
        'error',
        { allowNumber: true, allowBoolean: true },
      ],
      '@typescript-eslint/no-unused-vars': [
        'error',
        { argsIgnorePattern: '^_', varsIgnorePattern: '^_', caughtErrors: 'all', ignoreRestSiblings: true },
      ],
      '@typescript-eslint/no-confusing-void-expression': ['error', { ignoreArrowShorthand: true }],
      // This rule demands the `!` that no-non-null-assertion forbids.
      '@typescript-eslint/non-nullable-type-assertion-style': 'off',
      // A method that implements a port must be async even if it awaits nothing.
      '@typescript-eslint/require-await': 'off',
      'max-lines': ['warn', { max: 400, skipBlankLines: true, skipComments: true }],
      eqeqeq: 'error',
    },
  },
  {
    files: ['src/**/*.ts'],
    rules: {
      // This rule parses each file a second time, which is too slow for the tests.
      'import-x/no-cycle': 'error',
      'import-x/no-restricted-paths': [
        'error',
        { basePath: import.meta.dirname, zones: [...zones, ...appModuleZones] },
      ],
      'no-restricted-globals': ['error', ...bannedGlobals],
      'no-restricted-properties': ['error', ...bannedProperties],
      'no-restricted-syntax': ['error', noOpSpread, ...bannedSyntax, bannedSpread],
      'no-restricted-imports': importBansWithout(),
      'max-lines': ['error', { max: 300 }],
    },
  },
  {
    files: perFileHotPath,
    rules: { 'no-restricted-syntax': ['error', noOpSpread, ...bannedSyntax, bannedSpread, bannedExtension] },
  },
  { files: ['src/rpc/**/*.ts'], rules: { 'no-restricted-imports': importBansWithout('grpc') } },
  { files: ['src/adapters/s3/**/*.ts'], rules: { 'no-restricted-imports': importBansWithout('aws') } },
  {
    files: ['src/adapters/sdk/**/*.ts'],
    rules: { 'no-restricted-imports': importBansWithout('aws', 'oss') },
  },
  // This file uses the AWS SDK's XML parser.
  {
    files: ['src/adapters/rest/rest-answers.ts'],
    rules: { 'no-restricted-imports': importBansWithout('aws') },
  },
  { files: ['src/adapters/azure/**/*.ts'], rules: { 'no-restricted-imports': importBansWithout('azure') } },
  { files: ['src/adapters/gcs/**/*.ts'], rules: { 'no-restricted-imports': importBansWithout('google') } },
  { files: ['src/adapters/oss/**/*.ts'], rules: { 'no-restricted-imports': importBansWithout('oss') } },
  {
    files: ['src/observability/**/*.ts'],
    rules: { 'no-restricted-imports': importBansWithout('winston', 'opentelemetry') },
  },
  {
    // The memory store generates its own signing secret and upload IDs, independently of the engine's Random port.
    files: ['src/adapters/memory/**/*.ts'],
    rules: { 'no-restricted-imports': importBansWithout('random') },
  },
  {
    files: ['src/adapters/system/**/*.ts'],
    rules: {
      'no-restricted-globals': 'off',
      'no-restricted-properties': 'off',
      'no-restricted-syntax': ['error', noOpSpread],
      'no-restricted-imports': importBansWithout('timers', 'random'),
    },
  },
  {
    files: ['src/{cli,client}/**/*.ts', 'src/{index,main}.ts', 'src/wiring/{build-app,command-line}.ts'],
    rules: {
      'no-restricted-globals': 'off',
      'no-restricted-properties': 'off',
      'no-restricted-syntax': ['error', noOpSpread],
      'no-restricted-imports': importBansWithout('grpc', 'timers', 'random'),
    },
  },
  {
    files: ['test/**/*.ts', 'scripts/**/*.ts', 'bench/**/*.ts'],
    rules: {
      'no-restricted-syntax': ['error', noOpSpread, ...vacuousMatch],
      '@typescript-eslint/no-non-null-assertion': 'off',
      // Vitest's matchers have the type `any`, and a test may deliberately check what the types already promise.
      '@typescript-eslint/no-unsafe-assignment': 'off',
      '@typescript-eslint/no-unnecessary-condition': 'off',
      '@typescript-eslint/no-unnecessary-type-parameters': 'off',
      // Tests pass unbound methods, as in expect(x.method).
      '@typescript-eslint/unbound-method': 'off',
      // These two rules take a quarter of the linter's time, and tests do not use the patterns that they check.
      '@typescript-eslint/no-unsafe-class-instance-assignment': 'off',
      '@typescript-eslint/no-unsafe-enum-assignment': 'off',
    },
  },
  {
    files: ['scripts/**/*.{ts,mjs}'],
    rules: {
      'no-restricted-imports': [
        'error',
        {
          patterns: [
            {
              regex: '/(test|bench)/',
              message: 'Tests import scripts. A script starts test code as a program.',
            },
          ],
        },
      ],
    },
  },
  {
    files: ['**/*.js', '**/*.mjs'],
    languageOptions: {
      globals: Object.fromEntries(
        [
          'process',
          'console',
          'URL',
          'fetch',
          'Buffer',
          'setTimeout',
          'clearTimeout',
          'setInterval',
          'AbortSignal',
        ]
          .concat(['clearInterval', 'AbortController', 'performance', 'TextDecoder', 'TextEncoder'])
          .map((name) => [name, 'readonly']),
      ),
    },
  },
);
