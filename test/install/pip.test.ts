import { readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { Disk } from '../node/lakes.js';
import { repoRoot, runTool } from '../support/servers/index.js';
import { installMs, purpose, repositoryIn, wheelIn } from './packages.js';

const disk = new Disk();
const readme = readFileSync(join(repoRoot, 'clients/python/README.md'), 'utf8');
const [, name = '', gitUrl = ''] = /^pip install "(.+) @ (.+)"$/m.exec(readme)!;
const [, program = '', output] = /```python\n(.*?)```\n\n```\n(.*?)```/s.exec(readme)!;

it.each<[string, (directory: string) => Promise<string>]>([
  ['a wheel', async (directory) => `file://${await wheelIn(directory)}`],
  [
    'a git URL',
    async (directory) =>
      gitUrl.replace('URL_OF_THIS_REPOSITORY', `file://localhost${await repositoryIn(directory)}`),
  ],
])(
  'pip installs %s, and the README’s first example commits without Node on the PATH',
  { timeout: installMs },
  async (_source, urlIn) => {
    const cwd = disk.directoryWith({});
    const bin = join(cwd, 'venv/bin');
    const env = { ...disk.env, PYTHONPATH: '', COMMITBRIDGE_ENDPOINTS: '' };
    await runTool('python3', ['-m', 'venv', 'venv'], { purpose, cwd, env });
    const requirement = `${name} @ ${await urlIn(disk.directoryWith({}))}`;
    await runTool(join(bin, 'pip'), ['install', '--no-compile', requirement], { purpose, cwd, env });
    // The private daemon's shell needs `rm`.
    symlinkSync('/bin/rm', join(bin, 'rm'));

    expect(await runTool('python', ['-c', program], { purpose, cwd, env: { ...env, PATH: bin } })).toBe(
      output,
    );
    const rows = 'id,name\n1,Ada\n';
    expect(await disk.read(join(cwd, 'events'))).toEqual({
      _SUCCESS: '',
      'day=1/part-0.csv': rows,
      'day=2/part-0.csv': rows,
    });
  },
);
