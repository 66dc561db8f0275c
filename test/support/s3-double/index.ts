export { prefixPolicy, Refusal, type KnownCall } from '../aws-rules/index.js';
export { checksumOf } from './checksums.js';
export type { Oddity } from './oddities.js';
export { S3Double, type LoggedCall, type S3DoubleOptions } from './s3-double.js';
export { servers, type Quirk } from './quirks.js';
