import { expect, it, onTestFinished } from 'vitest';
import { runInProcess } from '../../support/daemon/command.js';
import { S3Double } from '../../support/s3-double/index.js';

it('`commitbridge check` removes its test data and exits with 130 if it is interrupted by Ctrl-C', async () => {
  const double = await S3Double.start({ buckets: ['lake'], oddities: [] });
  onTestFinished(() => double.stop());
  const env = {
    COMMITBRIDGE_STORES: JSON.stringify({
      main: {
        type: 's3',
        endpoint: double.endpoint,
        region: double.region,
        pathStyle: true,
        credentials: { accessKeyId: double.accessKey, secretAccessKey: double.secretKey },
      },
    }),
    COMMITBRIDGE_ROOTS: '[{uri: s3a://lake/t, store: main}]',
  };

  const { code, stderr } = await runInProcess(['check'], env, (handler) => {
    const timer = setInterval(() => {
      if (double.memory.objects().length > 0) handler('SIGINT');
    }, 1);
    return () => clearInterval(timer);
  });

  expect(stderr).toContain('Stopped by SIGINT. The check is incomplete.');
  expect(code).toBe(130);
  expect(double.memory.objects()).toEqual([]);
  expect(double.memory.uploads()).toEqual([]);
});
