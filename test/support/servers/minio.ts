import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { ManagedChild } from './child-process.js';
import { installOnce } from './install-once.js';
import { cacheDir } from './paths.js';
import { runTool } from './run-tool.js';
import { startServer, type S3Server, type S3ServerOptions } from './s3-server.js';
import { installCondaPackage } from './system-packages.js';

/** MinIO's last release, as a pseudo-version because its tags are not Go module versions. */
const version = 'v0.0.0-20260212201848-7aac2a2c5b7c';

/** Builds MinIO's server once into `.cache`, which takes ten minutes, and returns the path of its binary. */
export async function installMinio(): Promise<string> {
  const directory = await installOnce(join(cacheDir, `minio-${version}`), version, async (workDir) => {
    await runTool('go', ['install', `github.com/minio/minio@${version}`], {
      purpose: 'MinIO, an S3 server of `npm run test:all`,',
      env: { GOBIN: workDir, GOFLAGS: '-mod=mod' },
    });
  });
  return join(directory, 'minio');
}

export async function startMinio(options: S3ServerOptions = {}): Promise<S3Server> {
  return launch(await installMinio(), options, {});
}

/** Starts conda-forge's build, which needs no compiler, with one key in its built-in KMS. */
export async function startMinioWithKms(keyName: string, options: S3ServerOptions = {}): Promise<S3Server> {
  const bin = await installCondaPackage('minio-server', '2025.01.20.14.49.07', 'MinIO with encryption');
  return launch(join(bin, 'minio'), options, {
    MINIO_KMS_SECRET_KEY: `${keyName}:${randomBytes(32).toString('base64')}`,
  });
}

function launch(binary: string, options: S3ServerOptions, env: Record<string, string>): Promise<S3Server> {
  return startServer('minio', options, ({ port, dir, region, accessKey, secretKey }) =>
    ManagedChild.start(binary, ['server', '--quiet', '--address', `127.0.0.1:${port}`, join(dir, 'data')], {
      env: {
        ...env,
        MINIO_ROOT_USER: accessKey,
        MINIO_ROOT_PASSWORD: secretKey,
        MINIO_REGION: region,
        // By default MinIO checks the internet for updates, and serves its web console on every interface.
        MINIO_UPDATE: 'off',
        MINIO_BROWSER: 'off',
      },
    }),
  );
}
