/**
 * Makes an overwrite empty only the partitions that its author means. {@link NamedPartitions}
 * checks the names of a backfill, and {@link OverwriteGuard} tells whether a program has asked for
 * a static overwrite. The daemon enforces both.
 *
 * <ul>
 *   <li>Names belong to one dynamic overwrite, so without the jar the program deletes no more.
 *   <li>A write that cannot apply its names is refused before anything changes.
 *   <li>The catalog loses no partition.
 * </ul>
 */
package io.commitbridge.internal.spark.backfills;
