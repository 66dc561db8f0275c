/** The version of the daemon and the protocol stubs. `npm run check` verifies that it matches package.json. */
export const version = '0.1.0';
