/**
 * Chooses how often a test repeats itself. `npm test -- --deep` sets the variable.
 * @type {<T>(usual: T, deep: T) => T}
 */
export const byDepth = (usual, deep) => (process.env.COMMITBRIDGE_TEST_DEEP === '1' ? deep : usual);
