/** The OutputCommitter contract as calls to the daemon. */
package io.commitbridge.internal.committer;
