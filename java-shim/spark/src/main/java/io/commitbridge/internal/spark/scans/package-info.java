/**
 * Describes where a scan takes its files from, for consistent reads and for the checks of lost
 * updates and stale reads. Start at {@link ScanSource}.
 *
 * <ul>
 *   <li>Only that class tells Spark's kinds of relations and file indexes apart.
 *   <li>A description never changes, and making one lists nothing that Spark would not list.
 * </ul>
 */
package io.commitbridge.internal.spark.scans;
