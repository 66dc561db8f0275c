/**
 * The one record of what the driver has read, written and deleted. Start at {@link History}.
 *
 * <ul>
 *   <li>It outlives sessions and contexts, because a program's variables do, but keeps none alive.
 *   <li>Its records are bounded. A full one forgets in a way that causes a refusal, not a loss.
 * </ul>
 */
package io.commitbridge.internal.spark.history;
