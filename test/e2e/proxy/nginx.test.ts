import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { runJob } from '../../../src/index.js';
import { Disk, digests } from '../../node/lakes.js';
import { Daemon } from '../../support/daemon/daemon.js';
import { repoRoot } from '../../support/servers/index.js';
import { startNginx, startNginxWith } from '../../support/servers/nginx.js';
import { nodeWriter } from './node-writer.js';
import { TwoDaemons } from './two-daemons.js';

const daemons = new TwoDaemons();
const disk = new Disk();

it('a commit continues although nginx cuts its calls for longer than the retry window', async () => {
  const realNow = performance.now.bind(performance);
  onTestFinished(() => void vi.restoreAllMocks());
  await daemons.expectCommitToSurviveCuts(nodeWriter, () => {
    vi.spyOn(performance, 'now').mockImplementation(() => realNow() + 200_000);
  });
});

it('a commit continues on the other daemon if its daemon is killed', () =>
  daemons.expectCommitToSurviveKill(nodeWriter, (addresses) => startNginx({ daemons: addresses })));

it("the error names nginx's setting if a streamed part is over its limit", () =>
  daemons.expectSizeLimitToBeNamed(nodeWriter));

it('the example configuration passes a token and a large streamed part over TLS', async () => {
  const tls = join(repoRoot, 'test/e2e/daemon/tls');
  const [cert, key, caFile] = [join(tls, 'server.pem'), join(tls, 'server.key'), join(tls, 'ca.pem')];
  const secrets = disk.directoryWith({ tokens: 'etl a-token-of-the-tests\n', token: 'a-token-of-the-tests' });
  const root = disk.directoryWith({ 'other/file': '' });
  const daemon = await Daemon.serve({
    tls: { cert, key },
    auth: { tokensFile: join(secrets, 'tokens') },
    stores: { main: { type: 'file' } },
    roots: [{ uri: `file://${root}/`, store: 'main' }],
  });
  onTestFinished(() => daemon.stop());
  const proxy = await startNginxWith((port) =>
    readFileSync(join(repoRoot, 'deploy/nginx/commitbridge.conf'), 'utf8')
      .replaceAll(/daemon-\d\.example\.com:7420/g, daemon.endpoint)
      .replace('daemons.example.com', 'localhost')
      .replace('listen 7420', `listen 127.0.0.1:${port}`)
      .replaceAll('/etc/commitbridge/tls/proxy', join(tls, 'server'))
      .replace('/etc/commitbridge/tls', tls),
  );
  onTestFinished(() => proxy.stop());

  const endpoints = proxy.address.replace('127.0.0.1', 'localhost');
  const options = { daemon: { endpoints, tls: true, caFile, tokenFile: join(secrets, 'token') } };
  const data = Buffer.alloc(6_000_000, 'x');
  await runJob(`file://${root}/table`, options, (job) => job.writeFile('data', data));
  expect(await disk.read(join(root, 'table'))).toMatchObject(digests({ data }));
  expect((await proxy.calls()).join()).toContain('/UploadPart 200');
});
