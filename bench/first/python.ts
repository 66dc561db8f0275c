import { join } from 'node:path';
import { installVenv, repoRoot } from '../../test/support/servers/index.js';
import { rounded } from '../lib/report.js';
import { bucket, type Job, type Writer } from './job.js';
import { runProcess } from './new-process.js';

const program = join(repoRoot, 'clients/python/benchmarks/first_job.py');
const requirements = join(repoRoot, 'bench/first/requirements.txt');
const doubleBytes = 8;

/** A table with an integer partition column and a column of random doubles. */
export function pythonJob(title: string, rows: number, partitions: number): Job {
  return {
    title: `Python, ${title}`,
    least: { files: partitions, bytes: rows * doubleBytes },
    async prepare(place) {
      const python = await installVenv('bench-python', requirements, 'the Python writers of bench:first');
      const writer =
        (name: string, PYTHONPATH = ''): Writer['write'] =>
        async (directory) => {
          const args = [name, `s3://${bucket}/${directory}`, String(rows), String(partitions)];
          const variables = { AWS_ENDPOINT_URL: place.sink.access.endpoint, PYTHONPATH };
          const { usage, stdout } = await runProcess(place, [python, program, ...args], variables);
          return { ...usage, seconds: rounded(Number(stdout)) };
        };
      return {
        commitbridge: async (build) => writer('Commitbridge', await build.pythonPath()),
        others: ['delta-rs', 'PyArrow'].map((name) => ({ name, write: writer(name) })),
      };
    },
  };
}
