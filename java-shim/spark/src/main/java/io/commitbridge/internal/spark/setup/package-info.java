/** Finds the settings that would let a write bypass Commitbridge, or that have no effect. */
package io.commitbridge.internal.spark.setup;
