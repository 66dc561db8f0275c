/** A daemon that belongs to one Spark application. */
package io.commitbridge.internal.application;
