/** Matches the guide's section on a local store. */
export const localStore = /^### If you have no bucket\n.*?(?=^### )/ms;

/** Matches the section that needs a versioned bucket. */
export const undoStory = /^## Undo a job\n.*?(?=^## )/ms;
