import { taskRecordKey, type ObservedRequest, type Rule } from '../../support/observer/index.js';
import type { Stage } from './stage.js';

/** What a request is for, by its kind and by what its key says. */
function stepOf({ kind, key }: ObservedRequest): string {
  if (taskRecordKey.test(key)) return `${kind} tasks`;
  const fact = /\/(job|decision|plan|outcome|opened)\b[^/]*/.exec(key)?.[1];
  return fact !== undefined && key.startsWith('.commitbridge/') ? `${kind} ${fact}` : kind;
}

/**
 * An independent client that lists a directory before each request to the store, up to the first file that is
 * published: that request and those beside it wait for the last look.
 */
export class Looks {
  /** Before which requests it looked. */
  readonly steps = new Set<string>();
  /** What it saw, each look. */
  readonly seen: string[][] = [];
  private readonly rule: Rule;
  private last: Promise<void> | undefined;

  constructor(
    private readonly stage: Stage,
    private readonly directory: string,
  ) {
    this.rule = stage.observer.on({}, async (request) => {
      if (this.last !== undefined) await this.last;
      else if (this.isPublished(request)) await (this.last = this.look(request));
      else await this.look(request);
      return undefined;
    });
  }

  /** Inline files are put; and before its first job a daemon completes an upload in the staging root. */
  private isPublished({ kind, key }: ObservedRequest): boolean {
    const isFile = key.startsWith(`${this.directory}/`) && !key.endsWith('/');
    return (kind === 'complete' || kind === 'put') && isFile;
  }

  end(): void {
    this.rule.remove();
  }

  private async look(request: ObservedRequest): Promise<void> {
    const files = await this.stage.exactFiles(this.directory);
    this.steps.add(stepOf(request));
    this.seen.push(files.filter((file) => file !== '_SUCCESS'));
  }
}
