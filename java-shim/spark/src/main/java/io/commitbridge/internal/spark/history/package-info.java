/** The one record of what the driver has read, written and deleted. Start at {@link History}. */
package io.commitbridge.internal.spark.history;
