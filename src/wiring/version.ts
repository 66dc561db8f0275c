/**
 * The version of the daemon and the protocol stubs. `npm run check` verifies that it matches package.json.
 */
export const version = '0.5.0';

/** The bundler defines this constant. It is null outside a git checkout. */
declare const BUILD_COMMIT: string | null;

/** The abbreviated commit of this build, with `-dirty` if the checkout had changes. */
export const commit = typeof BUILD_COMMIT === 'string' ? BUILD_COMMIT : undefined;
