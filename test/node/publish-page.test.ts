import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { outputPattern, stepsOf } from '../support/manual/steps.js';
import { Terminal } from '../support/manual/terminal.js';
import { Disk, mainFile } from './lakes.js';

const disk = new Disk();

it('the commands of docs/tasks/publish.md print what the page shows', async () => {
  const directory = disk.directoryWith({});
  const terminal = await Terminal.open(directory, disk.env);
  onTestFinished(() => terminal.close());
  await terminal.run(`alias commitbridge='"${process.execPath}" "${mainFile}"'`);

  for (const step of stepsOf(readFileSync('docs/tasks/publish.md', 'utf8'))) {
    const stdout = await terminal.run(step.text);
    if (step.do === 'run' && step.output !== '') expect(stdout).toMatch(outputPattern(step.output));
  }
  for (const table of ['lake/events', 'lake/orders'])
    expect(await disk.read(join(directory, table))).toEqual({ _SUCCESS: '', 'day=1/a.csv': '1,Ada\n' });
});
