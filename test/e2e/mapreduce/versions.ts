import { defaultHadoop } from '../../support/hadoop/index.js';

/** Returns the Hadoop versions to test: those that COMMITBRIDGE_TEST_HADOOP lists, or else the newest. */
export function versions(): string[] {
  return process.env['COMMITBRIDGE_TEST_HADOOP']?.split(',') ?? [defaultHadoop];
}
