import { inHadoop, storeKey } from '../../core/text/advice.js';
import { msg, joined, type Text } from '../../core/text/message.js';
import { isStoreError, StoreError, type StoreErrorKind } from '../../ports/object-store.js';
import { headerOf, type HttpAnswer } from '../http/lean-transport.js';
import { elementOf } from '../http/xml-text.js';
import { kindOfStatus, requestIdOf } from '../rest/rest-errors.js';

/** Error codes that are not listed here are classified by their HTTP status. */
const KIND_OF_CODE: ReadonlyMap<string | undefined, StoreErrorKind> = new Map([
  ['BlobNotFound', 'not-found'],
  ['ContainerNotFound', 'no-such-bucket'],
  ['BlobAlreadyExists', 'precondition-failed'], // sent with status 409
  ['InvalidBlockList', 'invalid-parts'],
  ['BlockCountExceedsLimit', 'invalid-parts'],
  ['BlobImmutableDueToPolicy', 'immutable'],
  ['BlobImmutableDueToLegalHold', 'immutable'],
  ['SnapshotsPresent', 'immutable'],
  ['LeaseIdMissing', 'immutable'], // sent with status 412, although the blob was not replaced
  ['InvalidAuthenticationInfo', 'expired-credentials'],
  ['ServerBusy', 'throttled'],
  ['OperationTimedOut', 'timeout'],
  ['Md5Mismatch', 'unavailable'],
  // Azure returns this 409 for both reads and writes if another request changes the blob at the same moment.
  ['BlobModifiedWhileReading', 'unavailable'],
]);

export const whyBlocksAreLost =
  'Azure discards uncommitted blocks after a week, or when another writer overwrites or deletes the blob';

const wrongKind =
  'a directory has the name of this file, or a file has the name of one of its directories: delete it, or choose another name';

const ADVICE: ReadonlyMap<string | undefined, Text> = new Map<string, Text>([
  ['InvalidBlockList', whyBlocksAreLost],
  ['InvalidBlobType', 'an append blob or page blob has the same name as a file of the job: delete that blob'],
  [
    'BlobOperationNotSupported',
    msg`Azure cannot replace a directory, or a file that was written through the dfs endpoint, for example by ABFS: delete it, or give the files of each job new names${inHadoop.uniqueNames}`,
  ],
  ['OperationNotAllowedInCurrentState', wrongKind],
  ['OperationNotSupportedOnDirectory', wrongKind],
  ['SnapshotsPresent', 'delete the snapshots of the blob'],
  ['LeaseIdMissing', 'another client holds a lease on the blob: wait until the lease ends, or break it'],
  ['InvalidBlobOrBlock', 'another program has left uncommitted blocks under this blob name: delete the blob'],
  [
    'AuthorizationPermissionMismatch',
    'the daemon needs the role Storage Blob Data Contributor, and Storage Blob Delegator on the account',
  ],
  ['AuthorizationFailure', "the account's firewall or network rules may be blocking the daemon's IP address"],
  [
    'KeyBasedAuthenticationNotPermitted',
    msg`remove ${storeKey('credentials.accountKey')}, and give the daemon an identity`,
  ],
]);

export function codeOf(answer: HttpAnswer): string | undefined {
  const header = headerOf(answer, 'x-ms-error-code');
  // Like Microsoft's SDKs, fall back on the body of an error. The body of a success is the user's data.
  return header ?? (answer.status >= 400 ? elementOf(answer.body.toString(), 'Code') : undefined);
}

export function hasCode(error: unknown, code: string): boolean {
  return isStoreError(error) && error.details.code === code;
}

export function azureFailureOf(answer: HttpAnswer): StoreError {
  const { status, body } = answer;
  const code = codeOf(answer);
  const advice = ADVICE.get(code);
  const requestId = requestIdOf(answer);
  const words = [
    // The remaining lines of the message only repeat the request ID.
    elementOf(body.toString(), 'Message')?.split('\n')[0] ?? `the store responded with status ${status}`,
    ...(advice === undefined ? [] : [msg`(${advice})`]),
    ...(code === undefined ? [] : [`code=${code}`]),
    `status=${status}`,
    ...(requestId === undefined ? [] : [`request_id=${requestId}`]),
  ];
  const kind = KIND_OF_CODE.get(code) ?? kindOfStatus(status);
  return new StoreError(kind, joined(words, ' '), {
    status,
    hasAdvice: advice !== undefined,
    ...(advice === wrongKind && { isNameClash: true }),
    ...(code === 'AuthenticationFailed' && { rejectsKeys: true }),
    ...(code !== undefined && { code }),
  });
}
