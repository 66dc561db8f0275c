/** How the store responded to a CompleteMultipartUpload. */
export type CompleteResponse =
  | 'ok'
  | 'ok-old-etag' // 200, but with the ETag that the key had before
  | 'no-such-upload'
  | 'precondition-failed' // 412
  | 'conflict' // 409
  | 'invalid-parts'
  | 'refused' // by a retention policy, or with an unknown error code
  | 'proxy-error' // an HTTP error without a store's error code, so it says nothing about the upload
  | 'unsupported'
  | 'other-error'; // a denial, or no response even after the store client's retries

/** What is known about one upload, after its last Complete. */
export interface CompleteFacts {
  response: CompleteResponse;
  /**
   * What a HEAD has found since the response. After a 200, the object that was there before counts as
   * nothing.
   */
  found: 'unknown' | 'own' | 'other' | 'nothing';
  upload: 'unknown' | 'open' | 'closed';
  /** The Complete had `If-None-Match: *`. */
  isConditional: boolean;
  /** Another Complete of this upload may be running: one whose response was lost, or one of another call. */
  mayBeInFlight: boolean;
  /** One of those is this call's own, and the store has not answered it. */
  isUnanswered: boolean;
  /** This try or an earlier one got a 409. */
  hadConflict: boolean;
  isLastTry: boolean;
  /** An object existed at the key when the plan was made. */
  replaces: boolean;
  /** The plan overwrites objects, so other jobs write the same keys. */
  reusesNames: boolean;
  // The store's capabilities.
  conditionalComplete: boolean;
  ranksUploadsByStart: boolean;
}

/** Why the store does not accept an intact upload. */
export type Rejection =
  | 'foreign' // another writer has created an object at a key that was free
  | 'outranked' // the key was written or deleted after the upload began (see upload-order.ts)
  | 'obstructed'; // the store says that the key is taken, but shows no object there

/** The first three mean that the data is lost. After the others, the job can be committed again. */
export type CompleteError = 'gone' | 'discarded' | 'bad parts' | 'refused' | 'unavailable' | 'rethrow';
type NextRequest = 'head' | 'await object' | 'check upload' | 'retry' | 'start again';
export type Verdict = 'published' | Rejection | CompleteError | NextRequest;

type Row = readonly [responses: readonly CompleteResponse[] | 'any', Partial<CompleteFacts>, Verdict];

const accepted = ['ok', 'ok-old-etag'] as const;
const contended = ['precondition-failed', 'conflict'] as const;

/** The first row that matches applies. If none does, the store's error is rethrown. */
export const completeRules: readonly Row[] = [
  // The 200 of a conditional Complete proves that the object exists.
  [['ok'], { mayBeInFlight: false, isConditional: true }, 'published'],
  // The plain Complete of an outranked upload returns 200 too. On a store that is not known to do that, only
  // a job that reuses file names pays for the check.
  [['ok'], { mayBeInFlight: false, ranksUploadsByStart: false, reusesNames: false }, 'published'],
  // If the object has the upload's commitbridge-id, a Complete has succeeded, whatever the response said.
  ['any', { found: 'own' }, 'published'],

  // versitygw responds 200 at once while another Complete is still assembling the object, which cannot be
  // read yet.
  [accepted, { found: 'unknown' }, 'await object'],
  // S3 keeps the object of a writer that began later. Here that writer has taken a free key.
  [accepted, { ranksUploadsByStart: true, found: 'other', replaces: false }, 'foreign'],
  // S3 drops the upload after a later overwrite or delete too.
  [accepted, { ranksUploadsByStart: true }, 'outranked'],
  // On other stores the Complete has succeeded, and another writer has overwritten the object since.
  [['ok'], { found: 'other' }, 'published'],
  // The only Complete has produced no object, so the store drops uploads although it is not known to.
  [['ok'], { mayBeInFlight: false }, 'outranked'],
  // versitygw responds 200 to a Complete of a missing upload, with the ETag of the existing object.
  [accepted, {}, 'gone'],

  // A store is probed on its first request, which may just have shown that it has no conditional Complete.
  [['unsupported'], { isConditional: true, conditionalComplete: false }, 'start again'],
  // The call fails, and the job stays decided. The call that resumes the job sends the Complete again.
  [['unsupported', 'other-error'], {}, 'rethrow'],
  // A store may take the upload away, or lock it, while it assembles the object. A rollback would then end
  // before the object appears.
  [['no-such-upload', 'invalid-parts'], { found: 'unknown', isUnanswered: true }, 'await object'],
  [['conflict'], { found: 'unknown', isUnanswered: true, isLastTry: true }, 'await object'],
  // If a Complete repeats or overlaps one that succeeded, stores respond 404, 412 or 400 although the object
  // is correct.
  ['any', { found: 'unknown' }, 'head'],
  // The condition has protected another writer's object.
  [contended, { isConditional: true, found: 'other' }, 'foreign'],
  // The object in the way may be gone again, and a 409 or a proxy's error may be transient.
  [[...contended, 'proxy-error'], { isLastTry: false }, 'retry'],
  // S3 responds 409 to every conditional Complete of an outranked upload.
  [['conflict'], { isConditional: true }, 'outranked'],
  // A store with real directories responds 412 if a directory has the file's name.
  [['precondition-failed'], { isConditional: true }, 'obstructed'],
  // The store may never have seen the request.
  [['proxy-error'], {}, 'unavailable'],
  // S3 may discard an upload when it responds 409.
  [['no-such-upload'], { hadConflict: true }, 'discarded'],
  // The upload was aborted, or its object has been replaced or deleted already.
  [['no-such-upload'], {}, 'gone'],
  // The pendingset never changes, so the store would reject its parts every time.
  [['invalid-parts'], {}, 'bad parts'],
  // The remaining responses do not say whether the upload still exists.
  ['any', { upload: 'unknown' }, 'check upload'],
  ['any', { upload: 'closed' }, 'gone'],
  // The upload is intact, so the commit can succeed once the cause, such as a disabled encryption key, is
  // fixed.
  [['refused'], {}, 'refused'],
];

/** Returns the next step for an upload. It runs for every file, so the usual cases are the first rows. */
export function completeVerdict(facts: Readonly<CompleteFacts>, rules = completeRules): Verdict {
  return rules.find((row) => matches(row, facts))?.[2] ?? 'rethrow';
}

function matches([responses, when]: Row, facts: Readonly<CompleteFacts>): boolean {
  let name: keyof CompleteFacts;
  for (name in when) if (when[name] !== facts[name]) return false;
  return responses === 'any' || responses.includes(facts.response);
}
