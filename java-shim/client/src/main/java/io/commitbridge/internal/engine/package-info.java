/** What Spark and Hadoop are asked about a write. */
package io.commitbridge.internal.engine;
