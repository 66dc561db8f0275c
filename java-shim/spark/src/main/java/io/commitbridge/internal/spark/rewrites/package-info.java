/**
 * Names the files that an overwrite has read, so that the daemon can detect a lost update. Start at
 * {@link QueryReads}. {@link Copies} has the scans behind temporary files, checkpoints, RDDs
 * and collected rows. The switch is {@code commitbridge.spark.lost-update-check}. Without it, an
 * overwrite deletes what other jobs have written since its read.
 *
 * <ul>
 *   <li>The jar only names files. The daemon compares them with what the commit deletes.
 *   <li>The files come from the scans that have run, never from an index that may be newer.
 *   <li>A doubt causes a refusal, unless the job may hold the only copy of the rows.
 *   <li>A compaction deletes only what it has read.
 *   <li>Recording a read never fails its statement.
 *   <li>Each session has its own {@link Copies}, so no other session can make it forget one.
 *   <li>A forgotten copy is still checked, by the dates of the files.
 * </ul>
 */
package io.commitbridge.internal.spark.rewrites;
