/** Describes the statement and the write that the current thread of the driver runs. */
package io.commitbridge.internal.spark.statement;
