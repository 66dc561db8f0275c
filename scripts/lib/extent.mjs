export { testSeed } from './seed.mjs';
