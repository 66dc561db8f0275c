/** The steps of a commit that a driver is told about, with their descriptions. */
const descriptions = {
  reading: 'reading the task records',
  waiting: 'waiting for other jobs',
  planning: 'checking the existing files',
  publishing: 'publishing files',
  deleting: 'deleting replaced files',
  finishing: 'finishing',
  'rolling-back': 'rolling back',
} as const;

export type CommitStep = keyof typeof descriptions;

/** How far one call is with a commit. It is only reported, and no decision depends on it. */
export class CommitProgress {
  step: CommitStep = 'reading';
  filesDone = 0;
  /** It is 0 if the step counts no files. */
  filesTotal = 0;

  begin(step: CommitStep, filesTotal = 0): void {
    this.step = step;
    this.filesDone = 0;
    this.filesTotal = filesTotal;
  }

  advance(files: number): void {
    // An overwrite also deletes the directories that it empties, which its total does not include.
    this.filesDone = Math.min(this.filesTotal, this.filesDone + files);
  }

  get description(): string {
    const counts = this.filesTotal === 0 ? '' : `, ${this.filesDone} of ${this.filesTotal}`;
    return descriptions[this.step] + counts;
  }
}
