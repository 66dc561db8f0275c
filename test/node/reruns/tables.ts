import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { daemonPidOf } from '../../support/daemon/daemon-pid.js';
import { Refusal, S3Double } from '../../support/s3-double/index.js';
import { digests, type Disk, type Files, type Variables } from '../lakes.js';

export interface Kill {
  /** The write at which the processes die, counted from the commit's first. */
  readonly atWrite: number;
  /** If false, a private daemon outlives its driver. */
  readonly hitsDaemon: boolean;
}

/** A table that a test can also change without Commitbridge. */
export interface Table {
  readonly uri: string;
  readonly env: Variables;
  read(): Promise<Record<string, string>>;
  write(files: Files): Promise<unknown>;
  remove(names: readonly string[]): Promise<unknown>;
  /** Arranges the death of the next job. On S3, the fatal write awaits `killDriver`. Returns more variables for the job. */
  arm(kill: Kill, killDriver: () => unknown): Variables;
  close(): Promise<void>;
}

export function tableOnDisk(disk: Disk): Table {
  const uri = disk.newTable();
  return {
    uri,
    env: disk.env,
    read: () => disk.read(uri),
    write: async (files) => disk.directoryWith(files, uri),
    remove: async (names) => names.forEach((name) => rmSync(join(uri, name), { force: true })),
    arm: ({ atWrite, hitsDaemon }) => ({
      NODE_OPTIONS: `--import ${new URL('kill-at-write.mjs', import.meta.url).href}`,
      KILL_AT_WRITE: String(atWrite),
      KILL_DAEMON: String(hitsDaemon),
    }),
    close: async () => undefined,
  };
}

export async function tableOnS3(): Promise<Table & { readonly server: S3Double }> {
  const bucket = 'lake';
  const server = await S3Double.start({ buckets: [bucket] });
  const { memory } = server;
  return {
    server,
    uri: `s3://${bucket}/t`,
    env: {
      AWS_ENDPOINT_URL: server.endpoint,
      AWS_REGION: server.region,
      AWS_ACCESS_KEY_ID: server.accessKey,
      AWS_SECRET_ACCESS_KEY: server.secretKey,
      AWS_EC2_METADATA_DISABLED: 'true',
    },
    async read() {
      const objects = [...memory.entries(bucket)].filter(([key]) => /^t\/(?!\.commitbridge\/)/.test(key));
      return digests(Object.fromEntries(objects.map(([key, { body }]) => [key.slice(2), body])));
    },
    write: (files) =>
      Promise.all(
        Object.entries(files).map(([name, data]) =>
          memory.put({ bucket, key: `t/${name}` }, Buffer.from(data), {}),
        ),
      ),
    remove: (names) => Promise.all(names.map((name) => memory.delete({ bucket, key: `t/${name}` }, {}))),
    arm({ atWrite, hitsDaemon }, killDriver) {
      let daemon: number | undefined;
      let writes = 0;
      let isCutOff = false;
      server.options.before = async ({ kind, key }) => {
        // The dead daemon's later requests are lost, so that the test knows which files it has published. The next
        // process begins with a listing.
        isCutOff &&= kind !== 'list';
        if (isCutOff && key.startsWith('t/day=')) throw new Refusal(503, 'SlowDown');
        daemon ??= daemonPidOf(key);
        const isWrite = ['put', 'complete', 'delete', 'delete_many'].includes(kind);
        if (daemon === undefined || !isWrite || ++writes !== atWrite) return;
        isCutOff = hitsDaemon;
        if (hitsDaemon) process.kill(daemon, 'SIGKILL');
        await killDriver();
      };
      return {};
    },
    close: () => server.stop(),
  };
}
