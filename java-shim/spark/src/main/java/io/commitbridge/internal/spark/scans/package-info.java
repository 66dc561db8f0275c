/**
 * Describes where a scan takes its files from, for consistent reads and for the checks of lost
 * updates and stale reads. Start at {@link ScanSource}.
 *
 * <ul>
 *   <li>Only that class tells Spark's kinds of relations and file indexes apart.
 *   <li>A description never changes, and making one lists nothing that Spark would not list.
 *   <li>What a session remembers of its scans is in its {@link SessionMemory}, and ends with it.
 * </ul>
 */
package io.commitbridge.internal.spark.scans;
