/**
 * The rules in which AWS is stricter than compatible servers. Each rule names its public source:
 *
 * - "LocalStack NAME" is a response recorded from AWS, in github.com/localstack/localstack,
 *   tests/aws/services/s3/*.snapshot.json.
 * - "understudy Rnn" is a recording in github.com/sustinbebustin/understudy, testdata/parity/s3/Rnn.
 * - "Guide PAGE" is docs.aws.amazon.com/AmazonS3/latest/userguide/PAGE.html.
 * - "owner/name#n" is a GitHub thread.
 */
export { History } from './history.js';
export {
  authorize,
  authorizeMiss,
  permissionsFor,
  prefixPolicy,
  toDelete,
  type Statement,
} from './policy.js';
export { checkRequest, checksumAlgorithmOf, signatureField } from './request-rules.js';
export { requireIfMatchOnDeletes, requireIfNoneMatch } from './required-conditions.js';
export { awsRefusal, batchOf, callOf, Refusal, refusal, textOf } from './s3-call.js';
export type { KnownCall, S3Answer, S3Call } from './s3-call.js';
export { isOn, isVersioned, ownBehaviour, type AwsRule, type AwsSettings } from './settings.js';
