/** Calls to the daemon: channels, deadlines, repetitions, errors. */
package io.commitbridge.internal.daemon;
