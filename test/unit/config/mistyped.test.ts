import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, vi } from 'vitest';
import fc from '../../support/fast-check.js';
import { runInProcess } from '../../support/daemon/command.js';

const directory = mkdtempSync(join(tmpdir(), 'commitbridge-config-'));
afterAll(() => rmSync(directory, { recursive: true }));

/** Everything that `serve --print-config` shows, including the warnings of the process. */
async function printConfig(yaml: string, env: Record<string, string> = {}, ...args: string[]) {
  const file = join(directory, 'config.yaml');
  writeFileSync(file, yaml);
  const warnings = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  const { code, stdout, stderr } = await runInProcess(
    ['serve', '--print-config', '--config', file, ...args],
    env,
  );
  const output = stdout + stderr + warnings.mock.calls.map(([warning]) => String(warning)).join('\n');
  warnings.mockRestore();
  return { code, output };
}

const stores = 'stores: {main: {type: s3}}\n';
const minimal = `${stores}roots: [{uri: s3://lake, store: main}]\n`;
const mark = 'Zq7Marked';

const secrets = fc.constantFrom(
  `${mark}0123456789abcdef`,
  `${mark}/K7MDENG+${mark}==`,
  `wJalr/${mark}/bPxRfiCY`,
);

const inBlocks = (secret: string): string => `stores:
  main:
    type: s3
    endpoint: https://store.test
    credentials:
      accessKeyId: AKIA
      secretAccessKey: ${secret}
    proxy:
      url: http://proxy.test
      password: ${secret}
      username: me
roots:
  - uri: s3://lake
    store: main
`;
const inFlow = (secret: string): string =>
  `stores: {main: {type: s3, credentials: {accessKeyId: AKIA, secretAccessKey: ${secret}, sessionToken: ${secret}}}}
roots: [{uri: s3://lake, store: main}]`;

/** Deletes or replaces one piece of syntax, or adds one next to it. */
const typos = fc
  .tuple(
    secrets,
    fc.constantFrom(inBlocks, inFlow),
    fc.nat(),
    fc.boolean(),
    fc.constantFrom('', '  ', '- ', '\n', ...'*&!|>%@`"\'[]{}:=,?\t'.split('')),
  )
  .map(([secret, write, choice, keeps, typed]) => {
    const yaml = write(secret);
    const places = [...yaml.matchAll(/[:,{}\n]| (?! )/g)];
    const { index } = places[choice % places.length]!;
    return yaml.slice(0, index + Number(keeps)) + typed + yaml.slice(index + 1);
  });

const addresses = secrets.chain((secret) =>
  fc.constantFrom(
    `https://store.test/?sv=1&sig=${secret}`,
    `https://AKIA:${secret}@store.test`,
    `s3a://AKIA:${secret}@lake/t`,
    `s3://lake/t?access_key=AKIA&secret_key=${secret}`,
    `abfss://lake@account.dfs.core.windows.net/t?sv=1&sig=${secret}`,
    `AccountName=a;AccountKey=${secret}`,
  ),
);
const misplaced = fc.oneof(
  fc
    .tuple(addresses, fc.constantFrom('uri', 'store', 'staging', 'formerStaging', 'endpoint'))
    .map(
      ([address, key]) =>
        `${stores}roots: [${JSON.stringify({ uri: 's3://lake', store: 'main', [key]: address })}]`,
    ),
  fc
    .tuple(
      addresses,
      fc.constantFrom(
        'https://store.test',
        'http://proxy.test',
        'uri: s3://lake\n    store: main',
        's3',
        'AKIA',
      ),
    )
    .map(([address, value]) => inBlocks('other').replace(value, address)),
  fc
    .tuple(secrets, fc.constantFrom('secretAccessKeyFile', 'secretKey', '- secretAccessKey'))
    .map(([secret, key]) => inBlocks(secret).replace('secretAccessKey', key)),
  fc
    .tuple(
      secrets,
      fc.constantFrom('*S', '&S', '!S', '!a!S', '|S', '[S]', '{S: a}', '{{S}}', '"\\US"', '"a"S', ']S'),
    )
    .map(([secret, form]) => inBlocks(form.replace('S', secret))),
);

it('no output shows a secret of a mistyped configuration', async () => {
  await fc.assert(
    fc.asyncProperty(fc.oneof(typos, misplaced), async (yaml) => {
      const { output } = await printConfig(yaml);
      expect(output).not.toMatch(/Zq7M|"stack"|commitbridge failed/i);
    }),
    { numRuns: 600 },
  );
});

it('no output shows a secret in an address from the environment or the command line', async () => {
  await fc.assert(
    fc.asyncProperty(
      addresses.filter((address) => address.includes('://')),
      async (address) => {
        for (const { code, output } of [
          await printConfig(minimal, { COMMITBRIDGE_STORES_MAIN_ENDPOINT: address }),
          await printConfig('', { AWS_ENDPOINT_URL: address }, 's3://lake'),
          await printConfig('', {}, address),
        ]) {
          expect(output).not.toContain(mark);
          expect(code).toBe(2);
        }
      },
    ),
    { numRuns: 20 },
  );
});

it.each([
  ['tls.key', `-----BEGIN PRIVATE KEY-----\n${mark}\n-----END PRIVATE KEY-----\n`],
  ['stores.main.credentials.file', JSON.stringify({ AccessKeyId: 'AKIA', SecretAccessKey: mark })],
])('no output shows the content of a file that is given as the path %s', async (key, content) => {
  const { code, output } = await printConfig(minimal, {}, '--set', `${key}=${content}`);
  expect(output).not.toContain(mark);
  expect(output).toContain(`${key} (flag --set) must be the path of a file`);
  expect(code).toBe(2);
});

it.each([
  's3://lake/at=12:00/me@home',
  's3://tenant:lake/what?',
  's3://lake/reset password=1',
  's3://lake/c#key=1',
  's3://lake/t?monkey=1',
  's3://lake/t?sort_key=1&design=2&bypass=3&author=4&tokens=5',
])('the root %s is not taken for a secret', async (uri) => {
  expect(await printConfig(`${stores}roots: [{uri: "${uri}", store: main}]`)).toMatchObject({ code: 0 });
  expect(await printConfig('', {}, uri)).toMatchObject({ code: 0 });
});

it.each(
  'auth key api_key AccountKey fs.s3a.secret.key client_secret sessionToken password X-Amz-Signature X-Amz-Credential'.split(
    ' ',
  ),
)('a root with the parameter %s is refused and not shown', async (name) => {
  const { code, output } = await printConfig(
    `${stores}roots: [{uri: "s3://lake/t?${name}=${mark}01234567", store: main}]`,
  );
  expect(output).not.toContain(mark);
  expect(code).toBe(2);
});

it.each([
  'uploads list --prefix',
  'uploads abort --prefix',
  'jobs list --prefix',
  'gc --prefix',
  'gc --staging',
  'gc --endpoint-url',
  'ls --daemon',
  'uploads',
  'jobs list s3://lake',
])('"%s" refuses an address with a secret and does not show it', async (command) => {
  const { code, stdout, stderr } = await runInProcess([...command.split(' '), `s3://key:${mark}@lake/t`], {});
  expect(stdout + stderr).not.toContain(mark);
  expect(stderr).toContain('must not contain a user name or password');
  expect(code).toBe(2);
});

it('the output of --print-config is refused as a configuration, with advice', async () => {
  const printed = `${(await printConfig(minimal)).output}roots[0].principals: []  # default\n`;
  const { code, output } = await printConfig(printed);
  expect(output).toMatch(/roots\[0\]\.principals .* Write it as nested YAML/);
  expect(code).toBe(2);
});

it.each(['store: main, principals: *team', '<<: *root'])(
  '120 roots can share an anchor with "%s"',
  async (keys) => {
    const first = '- &root {uri: s3://lake/0, store: main, principals: &team [etl]}';
    const others = Array.from({ length: 119 }, (_, i) => `- {uri: s3://lake/${i + 1}, ${keys}}`);
    const { output } = await printConfig([`${stores}roots:`, first, ...others].join('\n'));
    expect(output.match(/^roots\[\d+\]\.principals: \[etl\]/gm)).toHaveLength(120);
  },
);

const multiplying = Array.from({ length: 12 }, (_, i) => `&a${i + 1} [${`*a${i},`.repeat(9)}]`).join(',');
const merging = Array.from({ length: 12 }, (_, i) => `&m${i + 1} {<<: [${`*m${i},`.repeat(9)}]}`).join(',');

it.each([
  ['50 nested lists', `${'['.repeat(50)}${']'.repeat(50)}`, 'nested more than 32 levels'],
  ['5,000 nested lists', `${'['.repeat(5_000)}${']'.repeat(5_000)}`, 'nested more than 32 levels'],
  ['5,000 nested block lists', `\n${'- '.repeat(5_000)}a\n`, 'nested more than 32 levels'],
  ['an alias inside its anchor', '&a {b: *a}', 'no earlier value has that anchor'],
  ['aliases that multiply', `[&a0 x, ${multiplying}]`, 'repeated more than'],
  ['merges that multiply', `[&m0 {a: 1}, ${merging}]`, 'repeated more than'],
  ['a merge of a number', '[{<<: 1}]', 'each << names a map'],
])('YAML with %s is refused with the reason', async (_name, roots, why) => {
  const refused = { code: 2, output: expect.stringContaining(why) as unknown };
  expect(await printConfig(`roots: ${roots}\n${stores}`)).toMatchObject(refused);
  expect(await printConfig(stores, { COMMITBRIDGE_ROOTS: roots })).toMatchObject(refused);
});

it.each(['PROD', 'ADMIN', 'STORES_EU'])(
  'the variables of a Kubernetes Service commitbridge-%s are ignored',
  async (name) => {
    const links = {
      SERVICE_HOST: '10.0.0.1',
      SERVICE_PORT: '7420',
      SERVICE_PORT_ENDPOINT: '7420',
      PORT: 'tcp://10.0.0.1:7420',
      PORT_7420_TCP: 'tcp://10.0.0.1:7420',
      PORT_7420_TCP_PROTO: 'tcp',
      PORT_7420_TCP_PORT: '7420',
      PORT_7420_TCP_ADDR: '10.0.0.1',
    };
    const env = Object.fromEntries(
      Object.entries(links).map(([key, value]) => [`COMMITBRIDGE_${name}_${key}`, value]),
    );
    expect(await printConfig(minimal, env)).toEqual(await printConfig(minimal));
    const { output } = await printConfig(minimal, { ...env, COMMITBRIDGE_PAGE_PORT: '7422' });
    expect(output).toContain('COMMITBRIDGE_PAGE_PORT does not match any configuration key');
  },
);
