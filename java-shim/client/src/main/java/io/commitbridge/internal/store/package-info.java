/**
 * Makes sure that the daemon uses the store and the settings that the application means, and reads
 * the job state through the application's connector if no daemon does.
 */
package io.commitbridge.internal.store;
