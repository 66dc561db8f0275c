/**
 * Records scans, so that the daemon can refuse a write whose input a repair has changed. The switch
 * is {@code commitbridge.spark.stale-read-check}. Without it, a write may build on rows that were
 * rolled back.
 *
 * <ul>
 *   <li>A read counts as at least as old as its listing, in every session of the driver.
 *   <li>After a refusal, only a new listing makes a read younger.
 * </ul>
 */
package io.commitbridge.internal.spark.stale;
