/**
 * Gives each scan the committed files from the daemon, so that a query sees whole jobs. Start at
 * {@link ConsistentReads}. The switch is {@code commitbridge.spark.consistent-reads}.
 *
 * <ul>
 *   <li>The scans of one table get their files from one call, and keep them for as long as Spark
 *       keeps its own listing.
 *   <li>A scan that gets no files from the daemon passes {@link MixtureGuard} instead.
 *   <li>By default, only a half published directory that the query scans is an error.
 *   <li>All state is in the session's {@link SessionReads}, and none keeps a session or an index
 *       alive.
 * </ul>
 */
package io.commitbridge.internal.spark.consistent;
