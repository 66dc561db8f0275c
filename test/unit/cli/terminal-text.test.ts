import { describe, expect, it } from 'vitest';
import type { GcReport } from '../../../src/app/gc/collect-garbage.js';
import type { JobView } from '../../../src/cli/app.js';
import { CommitterError } from '../../../src/core/errors.js';
import type { JobToken } from '../../../src/core/ids.js';
import { type CommandLine, runCommand } from './command-line.js';

/** ESC, BEL, CR, LF, DEL, the one-byte CSI, a line separator and three bidirectional controls. */
const hostile = 'a\u001b[2J\u0007\r\n\u007f\u009b\u2028\u202e\u2066\u061cz';
const token = 'job-1' as JobToken;

/** A fake app that returns `text` in every field that a client or another writer of the store controls. */
function appWith(text: string): CommandLine {
  const uri = `s3://b/t/${text}`;
  const view: JobView = {
    token,
    jobAttempt: 0,
    state: 'undecided',
    conflictMode: 'replace',
    destination: uri,
    description: text,
    reason: text,
    keys: [text],
    unreadable: [text],
  };
  const upload = { uri, uploadId: text, initiatedMs: 0, ageMs: 0, isOfRunningJob: false };
  const uploads = { aborted: [upload], kept: [upload], absent: [upload] };
  const report: GcReport = {
    dryRun: true,
    seen: 1,
    uploads,
    uploadsProblem: text,
    jobs: [{ token, staging: 'b/s', destination: uri, jobAttempts: [0], state: 'undecided', problem: text }],
  };
  return {
    jobs: {
      list: () => Promise.resolve([view]),
      show: () => Promise.resolve(view),
      abort: () => Promise.resolve(view),
      commit: () => Promise.reject(new CommitterError('JOB_ABORTED', `the job was aborted: ${text}`)),
    },
    cleanup: {
      gc: () => Promise.resolve(report),
      listUploads: () => Promise.resolve([upload]),
      abortUploads: () => Promise.resolve(uploads),
    },
  };
}

async function outputOf(line: string, text: string): Promise<string> {
  const { stdout, stderr } = await runCommand(line.split(' '), appWith(text));
  return stdout + stderr;
}

describe('control characters in text from users', () => {
  const commands = [
    'jobs list',
    'jobs show job-1',
    'jobs abort job-1',
    'jobs commit job-1',
    'jobs commit job-1 --yes',
    'gc',
    'uploads list --prefix s3://b/t',
    'uploads abort --prefix s3://b/t',
  ];

  it.each(commands.flatMap((line) => [line, `${line} --json`]))(
    'control characters in user-supplied text are escaped and add no lines to the output of %s',
    async (line) => {
      const output = await outputOf(line, hostile);
      expect(output).toContain('a\\u001b[2J\\u0007');
      expect(output).toMatch(/^[ -~…\n]*$/);
      expect(output.split('\n')).toHaveLength((await outputOf(line, 'plain')).split('\n').length);
    },
  );

  it('control characters in user-supplied text are preserved in JSON output', async () => {
    expect(JSON.parse(await outputOf('jobs show job-1 --json', hostile))).toMatchObject({ reason: hostile });
  });

  it('control characters are escaped when a usage error quotes an argument', async () => {
    const { stderr } = await runCommand(['gc', '\u001b[2J\u202e']);
    expect(stderr).toContain('"\\u001b[2J\\u202e"');
  });
});

it('`jobs show` prints non-ASCII text, right-to-left scripts and joined emoji unchanged', async () => {
  const text = 'Zürich 日本 שלום می\u200cخواهم 👩\u200d💻';
  expect(await outputOf('jobs show job-1', text)).toContain(`  ${text}\n`);
});
