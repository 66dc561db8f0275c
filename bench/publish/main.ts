import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { StoreReader } from '../../test/support/observer/index.js';
import { repoRoot, startVersityGw } from '../../test/support/servers/index.js';
import { installCondaPackage } from '../../test/support/servers/system-packages.js';
import { options } from '../lib/options.js';
import { median, report, rounded, say } from '../lib/report.js';

/** `publish` and `rclone copy` upload the same directories to a real S3 server, in turns. */

const chosen = options({ files: 10_000, 'file-bytes': 4_096, 'large-mib': 4_096, transfers: 64, rounds: 3 });
const bucket = 'bench';
const mebibyte = 1024 * 1024;

interface Run {
  readonly seconds: number;
  readonly cpuSeconds: number;
  readonly peakMb: number;
}

const rclone = join(await installCondaPackage('rclone', '1.73.3', 'bench:publish'), 'rclone');
const home = mkdtempSync(join(tmpdir(), 'commitbridge-bench-publish-'));
const server = await startVersityGw({ aws: false });
const reader = new StoreReader(server, bucket);
const env = {
  PATH: process.env['PATH'],
  HOME: home,
  AWS_EC2_METADATA_DISABLED: 'true',
  AWS_REGION: server.region,
  AWS_ACCESS_KEY_ID: server.accessKey,
  AWS_SECRET_ACCESS_KEY: server.secretKey,
};

/** rclone transfers only four files at a time by default, so it gets the concurrency that `publish` has. */
const tools = {
  publish: (source: string, key: string) => [
    process.execPath,
    join(repoRoot, 'dist/main.js'),
    'publish',
    source,
    `s3://${bucket}/${key}`,
    '--endpoint-url',
    server.endpoint,
    '--no-success-marker',
  ],
  rclone: (source: string, key: string) => [
    rclone,
    'copy',
    source,
    `:s3:${bucket}/${key}`,
    '--transfers',
    String(chosen.transfers),
    '--s3-provider',
    'Other',
    '--s3-env-auth',
    '--s3-endpoint',
    server.endpoint,
    '--s3-no-check-bucket',
  ],
};

try {
  await reader.createBucket();
  const cases = {
    small: { source: writeSmallFiles(), files: chosen.files, bytes: chosen.files * chosen['file-bytes'] },
    large: { source: writeLargeFile(), files: 1, bytes: chosen['large-mib'] * mebibyte },
  };
  const rows = [['case', 'tool', 'seconds', 'CPU seconds', 'peak MB', 'time ÷ rclone']];
  const figures: Record<string, object> = {};
  for (const [name, { source, files, bytes }] of Object.entries(cases)) {
    const runs = { publish: [] as Run[], rclone: [] as Run[] };
    for (let round = 0; round < chosen.rounds; round++) {
      for (const tool of ['publish', 'rclone'] as const) {
        const key = `${name}-${tool}-${round}`;
        say(key);
        runs[tool].push(await measure(tools[tool](source, key)));
        await verifyAndDelete(key, files, bytes);
      }
    }
    const [ours, theirs] = [summaryOf(runs.publish), summaryOf(runs.rclone)];
    const ratio = rounded(ours.seconds / theirs.seconds);
    rows.push([name, 'publish', ...Object.values(ours).map(String), String(ratio)]);
    rows.push([name, 'rclone', ...Object.values(theirs).map(String), '1']);
    figures[name] = { files, bytes, ratio, publish: ours, rclone: theirs };
  }
  report(chosen.json, rows, figures);
} finally {
  reader.close();
  await server.stop();
  rmSync(home, { recursive: true, force: true });
}

function writeSmallFiles(): string {
  const source = join(home, 'small');
  for (let index = 0; index < chosen.files; index++) {
    const directory = join(source, `day=${index % 100}`);
    mkdirSync(directory, { recursive: true });
    writeFileSync(join(directory, `part-${index}`), randomBytes(chosen['file-bytes']));
  }
  return source;
}

function writeLargeFile(): string {
  const source = join(home, 'large');
  mkdirSync(source);
  for (let count = 0; count < chosen['large-mib']; count++)
    appendFileSync(join(source, 'file'), randomBytes(mebibyte));
  return source;
}

/** GNU time reports the kernel's own figure for the peak, which sampling could miss. */
async function measure(command: readonly string[]): Promise<Run> {
  const file = join(home, 'usage');
  await promisify(execFile)('/usr/bin/time', ['-o', file, '-f', '%e %U %S %M', ...command], { env });
  const [seconds = NaN, user = NaN, system = NaN, kibibytes = NaN] = readFileSync(file, 'utf8')
    .split(' ')
    .map(Number);
  return { seconds, cpuSeconds: user + system, peakMb: (kibibytes * 1024) / 1e6 };
}

async function verifyAndDelete(key: string, files: number, bytes: number): Promise<void> {
  const objects = await reader.listObjects(`${key}/`);
  const stored = objects.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  if (objects.length !== files || stored !== bytes)
    throw new Error(
      `${key} has ${objects.length} files and ${stored} bytes instead of ${files} and ${bytes}.`,
    );
  await reader.purge(`${key}/`);
}

function summaryOf(runs: readonly Run[]) {
  return {
    seconds: rounded(median(runs.map((run) => run.seconds))),
    cpu_seconds: rounded(median(runs.map((run) => run.cpuSeconds))),
    peak_mb: Math.round(Math.max(...runs.map((run) => run.peakMb))),
  };
}
