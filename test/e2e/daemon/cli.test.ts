import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { version } from '../../../src/wiring/version.js';
import { repoRoot } from '../../support/servers/index.js';
import { memoryConfig, runCli, Sandbox, whyNotStarted } from './daemon.js';

let sandbox: Sandbox;

beforeEach(async () => {
  sandbox = await Sandbox.make();
});

afterEach(async () => {
  await sandbox.close();
});

describe('version', () => {
  /** The build in dist may be older than the last commit, so git only has to know the commit that it names. */
  async function commitOfBuild(): Promise<string | undefined> {
    const printed = JSON.parse((await runCli(['version', '--json'])).stdout) as { commit?: string };
    expect(printed).toEqual({ version, commit: printed.commit });
    return printed.commit;
  }

  it('names a commit of the repository if the daemon was built in a git checkout', async () => {
    const hash = (await commitOfBuild())?.replace(/-dirty$/, '');
    const type = hash && execFileSync('git', ['cat-file', '-t', hash], { cwd: repoRoot, encoding: 'utf8' });
    expect(type).toBe(existsSync(join(repoRoot, '.git')) ? 'commit\n' : undefined);
  });

  it.each(['version', '--version', '-v'])('%s keeps the commit out of stdout', async (name) => {
    const commit = await commitOfBuild();
    expect(await runCli([name])).toMatchObject({
      code: 0,
      stdout: `${version}\n`,
      stderr: commit === undefined ? '' : `built from commit ${commit}\n`,
    });
  });
});

describe('usage', () => {
  it.each<[string[], number, RegExp | '', RegExp | '']>([
    [['--help'], 0, /^commitbridge: commits the output/, ''],
    [['jobs', '--help'], 0, /^Usage: commitbridge jobs \(list \| show TOKEN/, ''],
    [[], 2, '', /^commitbridge: commits the output/],
    [['serv'], 2, '', /^There is no command serv\. Did you mean serve\?/],
    [['help', 'job'], 2, '', /^There is no command job\. Did you mean jobs\?/],
    [['--verson'], 2, '', /^There is no command --verson\. Did you mean --version\?/],
    [
      ['uploads'],
      2,
      '',
      /^uploads takes list or abort\. Start with: commitbridge uploads list s3:\/\/my-bucket\n$/,
    ],
    [['gc', 'now'], 2, '', /^gc takes a root such as .*, but got "now"\.\n$/],
    [['gc', '--frobnicate'], 2, '', /^There is no option --frobnicate\. Use --help to list the options\.\n$/],
    [
      ['jobs'],
      2,
      '',
      /^jobs takes one of list, show, commit, abort, repair, forget-key\. Start with: commitbridge jobs list\n$/,
    ],
    [
      ['jobs', 'show'],
      2,
      '',
      /^jobs show takes one token\. Run commitbridge jobs list to see the tokens\.\n$/,
    ],
    [['jobs', 'commit', 't', '--force'], 2, '', /^--force applies to jobs abort, not to jobs commit\.\n$/],
  ])('the command line %j exits with code %i', async (args, code, stdout, stderr) => {
    const result = await runCli(args);
    expect(result.code).toBe(code);
    for (const [text, pattern] of [
      [result.stdout, stdout],
      [result.stderr, stderr],
    ] as const) {
      if (pattern === '') expect(text).toBe('');
      else expect(text).toMatch(pattern);
    }
  });

  it.each<[string[], RegExp]>([
    [['--insecur'], /^There is no option --insecur\. Did you mean --insecure\?$/],
    [['--config'], /argument missing/],
    [['now'], /^serve takes a root such as .*, but got "now"\.$/],
    [['--set', 'x'], /^--set takes KEY=VALUE/],
    [[], /^No root was given\..*\n\n {2}commitbridge serve s3:/],
    [['--config', '/none.yaml'], /^The configuration file can't be read: ENOENT/],
  ])('serve with the invalid arguments %j exits with code 2 and logs the cause', async (args, why) => {
    const result = await runCli(['serve', ...args]);
    expect([result.code, result.stdout]).toEqual([2, '']);
    expect(whyNotStarted(result)).toMatch(why);
  });

  it.each([
    [
      ['jobs', '--help'],
      [
        'json',
        'open',
        'state',
        'newer-than',
        'limit',
        'older-than',
        'prefix',
        'no-pager',
        'force',
        'accept',
        'yes',
        'endpoint-url',
        'staging',
        'config',
        'set',
      ],
    ],
    [
      ['jobs', 'abort', '--help'],
      ['json', 'force', 'endpoint-url', 'staging', 'config', 'set'],
    ],
    [
      ['help', 'jobs', 'show'],
      ['json', 'endpoint-url', 'staging', 'config', 'set'],
    ],
  ])('the help for %j lists that command’s options and no server options', async (args, options) => {
    const { stdout } = await runCli(args);
    expect(Array.from(stdout.matchAll(/^ +(?:-\w, )?--([\w-]+)/gm), ([, name]) => name)).toEqual(options);
    expect(stdout).toContain('commitbridge serve --help lists them');
  });

  it('serve --help names the environment variable of each option', async () => {
    const { stdout } = await runCli(['serve', '--help']);
    expect(stdout).toContain('--limits-max-message VALUE');
    expect(stdout).toContain('Env: COMMITBRIDGE_LIMITS_MAX_MESSAGE.');
    expect(stdout).toContain('--[no-]reflection');
    expect(stdout).toContain('Env: COMMITBRIDGE_CONFIG.');
  });
});

describe('serve --print-config', () => {
  it('serve --print-config prints each setting with its source, and hides secrets', async () => {
    const stores = { main: { type: 's3', credentials: { accessKeyId: 'AK', secretAccessKey: 'hush-hush' } } };
    const config = await sandbox.config(memoryConfig, { stores });
    const { code, stdout, stderr } = await runCli(
      ['serve', '-c', config, '--print-config', '--no-reflection', '--set', 'stores.main.region=eu-west-1'],
      { COMMITBRIDGE_DRAIN_GRACE: '1m' },
    );
    expect([code, stderr]).toEqual([0, '']);
    const lines = stdout.split('\n');
    expect(lines).toContain('reflection: false  # flag --no-reflection');
    expect(lines).toContain('stores.main.region: eu-west-1  # flag --set');
    expect(lines).toContain('drain.grace: 1m  # env COMMITBRIDGE_DRAIN_GRACE');
    expect(lines.some((line) => /^roots\[0\]\.store: main {2}# config\.yaml line \d+$/.test(line))).toBe(
      true,
    );
    expect(stdout).not.toContain('hush-hush');
  });

  it('serve --print-config reads the configuration file named by COMMITBRIDGE_CONFIG', async () => {
    const env = { COMMITBRIDGE_CONFIG: await sandbox.config(memoryConfig) };
    expect((await runCli(['serve', '--print-config'], env)).code).toBe(0);
  });
});

describe('jobs', () => {
  it('jobs list says that there are no jobs, or prints nothing with --json', async () => {
    const config = await sandbox.config(memoryConfig);
    expect(await runCli(['jobs', 'list', '--config', config])).toEqual({
      code: 0,
      stdout: '',
      stderr: 'No configured staging root holds a job.\n',
    });
    expect((await runCli(['jobs', 'list', '--json', '--config', config])).stdout).toBe('');
  });

  it('jobs show, jobs commit and jobs abort exit with code 3 for an unknown job token', async () => {
    const config = await sandbox.config(memoryConfig);
    for (const action of ['show', 'commit', 'abort']) {
      const { code, stderr } = await runCli(['jobs', action, 'nobody', '--config', config]);
      expect(code).toBe(3);
      expect(stderr).toContain('job nobody was not found in any configured staging root');
    }
  });
});

describe('check', () => {
  it('the check command exits with code 0 for an in-memory store', async () => {
    const { code, stdout } = await runCli([
      'check',
      '--json',
      '--config',
      await sandbox.config(memoryConfig),
    ]);
    const findings = stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as { check: string; status: string });
    expect(findings.map(({ check, status }) => `${check} ${status}`)).toEqual([
      'load ok',
      'access ok',
      'reach ok',
      'overwrite ok',
      'conditional put ok',
      'simultaneous puts ok',
      'listing after put ok',
      'conditional overwrite ok',
      'clock ok',
      'conditional delete ok',
      'conditional batch delete ok',
      'upload ok',
      'file of a job ok',
      'presigned part skipped',
      'checksum of parts ok',
      'conditional complete ok',
      'sizes of parts ok',
      'order of listings ok',
      'delete many ok',
      'listing of uploads ok',
      'lifecycle rule skipped',
      'expiration rule skipped',
      'archive rule skipped',
      'old versions ok',
      'undo ok',
      'place of staging ok',
      'readers of staging ok',
      'clean-up ok',
      'expiry of URLs ok',
      'jobs ok',
      ...Array.from({ length: 9 }, (_, index) => `G${index + 1} ok`),
      'guarantees ok',
    ]);
    expect(code).toBe(0);
  });

  it('the check command reports an unusable bearer token file or TLS file with the same message as serve', async () => {
    const tokensFile = await sandbox.write('tokens', 'etl short\n');
    const tls = { cert: sandbox.path('none.pem'), key: sandbox.path('none.key') };
    const config = await sandbox.config(memoryConfig, { auth: { tokensFile }, tls });
    const message = `auth.tokensFile can't be used: ${tokensFile} line 1 has a token of less than 16 characters`;
    const { code, stdout } = await runCli(['check', '--config', config]);
    expect(code).toBe(1);
    expect(stdout).toContain(`failed  config: load: ${message}\n`);
    expect(stdout).toMatch(
      /^failed {2}config: load: tls\.cert, tls\.key .* can't be used: ENOENT.*none\.pem/m,
    );
    expect(stdout).not.toContain('is valid');
    expect(whyNotStarted(await runCli(['serve', '--config', config]))).toContain(message);
  });

  it('the check command exits with code 3 if the store does not support conditional PUT', async () => {
    const stores = { main: { type: 'memory', capabilities: { conditionalPut: false } } };
    const { code, stdout } = await runCli([
      'check',
      '--config',
      await sandbox.config(memoryConfig, { stores }),
    ]);
    expect(code).toBe(3);
    expect(stdout).toMatch(
      /^unmet {3}roots\[0\] s3a:\/\/bucket\/tables: conditional put: roots\[0\]\.staging /m,
    );
  });

  it('the check command exits with code 4 and names the endpoint setting if the store is unreachable', async () => {
    const credentials = { accessKeyId: 'a', secretAccessKey: 'b' };
    const stores = { main: { type: 's3', endpoint: 'http://127.0.0.1:1', credentials } };
    const { code, stdout } = await runCli([
      'check',
      '--config',
      await sandbox.config(memoryConfig, { stores }),
    ]);
    expect(code).toBe(4);
    expect(stdout).toMatch(
      /^unreachable .*: reach: the store does not respond .*check stores\.main\.endpoint/m,
    );
  });

  it('check --endpoint exits with code 0 while the daemon runs, and with code 4 after it stops', async () => {
    const daemon = await sandbox.serve();
    expect((await runCli(['check', '--endpoint', daemon.tcp])).code).toBe(0);
    await daemon.stop();
    const { code, stdout } = await runCli(['check', '--endpoint', daemon.tcp]);
    expect(code).toBe(4);
    expect(stdout).toMatch(/no daemon responds at this address .* listen includes this address\.\n$/);
  });

  it('check --endpoint suggests TLS as the cause if it cannot connect to a daemon that requires TLS', async () => {
    const [cert, key] = ['server.pem', 'server.key'].map((name) => `test/e2e/daemon/tls/${name}`);
    const daemon = await sandbox.serve({ tls: { cert, key } });
    const { code, stdout } = await runCli(['check', '--endpoint', daemon.tcp]);
    expect(code).toBe(4);
    expect(stdout).toContain('the TCP addresses require TLS, which this check does not support');
  });
});
