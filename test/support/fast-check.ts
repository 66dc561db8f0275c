import fc from 'fast-check';
import { testSeed } from '../../scripts/lib/seed.mjs';

export const seed = testSeed();

fc.configureGlobal({ seed });

export default fc;
