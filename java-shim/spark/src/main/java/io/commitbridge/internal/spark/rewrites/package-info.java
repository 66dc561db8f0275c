/**
 * Names the files that an overwrite has read, so that the daemon can detect a lost update. Start at
 * {@link QueryReads}. {@link Copies} has the scans behind temporary files and checkpoints. The
 * switch is {@code commitbridge.spark.lost-update-check}. Without it, an overwrite deletes what
 * other jobs have written since its read.
 */
package io.commitbridge.internal.spark.rewrites;
