/** Files of a task attempt, from the stream that writes them to the parts in the store. */
package io.commitbridge.internal.upload;
