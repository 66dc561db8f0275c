/** Makes sure that the daemon uses the store and the settings that the application means. */
package io.commitbridge.internal.store;
