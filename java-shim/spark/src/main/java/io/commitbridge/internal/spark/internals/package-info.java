/**
 * The reflection that the Spark features use. It declares the members, commands and stack frames
 * that the features need, and checks that this version of Spark has them.
 */
package io.commitbridge.internal.spark.internals;
