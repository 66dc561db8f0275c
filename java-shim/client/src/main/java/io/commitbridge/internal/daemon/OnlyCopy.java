package io.commitbridge.internal.daemon;

/** Whether a job has the rows of files that it has read, and that are gone now. */
public enum OnlyCopy {
  NO,
  /** The files are gone, but the rows are in other files too, or may not come from them. */
  PERHAPS,
  YES
}
