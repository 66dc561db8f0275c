/** What Hadoop's configuration says to the shim. */
package io.commitbridge.internal.settings;
