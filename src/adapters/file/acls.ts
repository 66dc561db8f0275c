// Node can neither read nor set an ACL, so this file asks the system's `ls` and `cp`.
import { execFile } from 'node:child_process';
import { stat } from 'node:fs/promises';

/** Keeps a command line of the longest paths below Linux's limit. */
const pathsAtOnce = 256;
const maxRemembered = 10_000;

interface Question {
  readonly path: string;
  readonly answer: (hasAcl: boolean) => void;
}

/** Tells which files and directories have an ACL. Without GNU's `ls`, none seems to have one. */
export class Acls {
  readonly #waiting: Question[] = [];
  readonly #ofDirectories = new Map<string, Promise<boolean>>();
  #isAsking = false;

  /** Also counts a default ACL. Answers are remembered by ctime, which a new ACL changes. */
  async isOnDirectory(directory: string): Promise<boolean> {
    const { ctimeNs } = await stat(directory, { bigint: true });
    const name = `${ctimeNs} ${directory}`;
    if (this.#ofDirectories.size === maxRemembered) this.#ofDirectories.clear();
    const answer = this.#ofDirectories.get(name) ?? this.isOn(directory);
    this.#ofDirectories.set(name, answer);
    return answer;
  }

  /** All callers that arrive during one run of `ls` share the next one. */
  isOn(path: string): Promise<boolean> {
    return new Promise((answer) => {
      this.#waiting.push({ path, answer });
      if (!this.#isAsking) void this.#ask();
    });
  }

  async #ask(): Promise<void> {
    this.#isAsking = true;
    while (this.#waiting.length > 0) {
      const questions = this.#waiting.splice(0, pathsAtOnce);
      const { output } = await run('/bin/ls', ['-ldnNL', '--', ...questions.map(({ path }) => path)]);
      // A plus sign follows the mode of a file that has an ACL. No key contains a line break.
      const marked = new Set(Array.from(output.matchAll(/^\S{10}\+ [^/\n]*([^\n]*)/gm), ([, path]) => path));
      for (const { path, answer } of questions) answer(marked.has(path));
    }
    this.#isAsking = false;
  }
}

/** Gives `to` exactly the ACL of `from`, or none if that has none. Returns false if it could not. */
export async function copyAcl(from: string, to: string): Promise<boolean> {
  return (await run('/bin/cp', ['--attributes-only', '--preserve=mode', '--', from, to])).succeeded;
}

function run(program: string, args: readonly string[]): Promise<{ output: string; succeeded: boolean }> {
  return new Promise((resolve) => {
    execFile(program, args, { env: {}, maxBuffer: Infinity }, (error, output) =>
      resolve({ output, succeeded: error === null }),
    );
  });
}
