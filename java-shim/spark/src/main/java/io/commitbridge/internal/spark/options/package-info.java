/**
 * Gives a write the options of its SQL statement, and none that were stored with its table. It has
 * no switch, because it affects only statements and tables with such options. Without it, a
 * statement could not have an idempotency key of its own.
 */
package io.commitbridge.internal.spark.options;
