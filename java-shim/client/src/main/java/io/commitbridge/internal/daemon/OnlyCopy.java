package io.commitbridge.internal.daemon;

/** Whether a job has the rows of files that it has read, and that are gone now. */
public enum OnlyCopy {
  NO,
  /** The files are gone, but the job may not have made its rows from them. */
  PERHAPS,
  YES
}
