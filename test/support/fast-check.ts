import fc from 'fast-check';

/** One and the same, but for `npm run test:all`, which takes another each time; COMMITBRIDGE_SEED replays it. */
const isAll = process.env['COMMITBRIDGE_TEST_ALL'] === '1';
export const seed = Number(process.env['COMMITBRIDGE_SEED'] ?? (isAll ? Date.now() % 2 ** 31 : 1));

fc.configureGlobal({ seed });

export default fc;
