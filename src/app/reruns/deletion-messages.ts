import { CommitterError, msg } from '../../core/errors.js';
import type { Finding } from '../../core/job/own-deletions.js';
import { actionIn, type Situation } from '../../core/job/used-key-rules.js';
import type { Receipt } from '../../core/records/receipt.js';
import { forgetKeyCommand } from '../../core/text/job-command.js';
import { formatUri, quote, type StoreUri } from '../../core/uri.js';
import type { TurnContext } from '../turn/context.js';

/** What a user is told about a used key after the application's own deletion. */

interface UsedKey {
  readonly destination: StoreUri;
  readonly key: string;
  readonly receipt: Receipt;
}

const details: Partial<Record<Situation, string>> = {
  otherFiles: 'The directory now has data files that this application has not written there',
  backfill: 'A write without a used key has filled it again, and the first run had not followed a deletion',
};

export function refusalAfterDeletion(
  ctx: TurnContext,
  used: UsedKey,
  { directory, situation }: Finding,
): CommitterError {
  const destination = formatUri(used.destination);
  const detail = details[situation];
  const refill =
    detail === undefined
      ? " and filled it again, and the new rows may include that job's rows"
      : `. ${detail}, so that job's rows may be back`;
  return new CommitterError(
    'KEY_IN_DOUBT',
    msg`job ${used.receipt.token} used the idempotency key ${quote(used.key)} for ${destination} at ${used.receipt.at}. Since then, this application has emptied ${formatUri(directory)}${refill}. This run published nothing. If the table has those rows, skip this write by setting commitbridge.spark.own-deletions=false. If it lacks them, run ${forgetKeyCommand(ctx, used.key, destination)} and rerun the job. A write that always follows such a deletion needs no key`,
  );
}

/** Returns at most one warning of each kind, because a write may restore a thousand partitions. */
export function risksOfPublishing({ destination, key }: UsedKey, findings: readonly Finding[]): string[] {
  const publishes = `The write to ${formatUri(destination)} publishes again although its idempotency key ${quote(key)} is used`;
  const refilled = findings.find(({ situation }) => actionIn(situation) === 'publish again and warn');
  const byOther = findings.find(({ deletion }) => deletion.byOtherSession === true);
  const risks: string[] = [];
  if (refilled !== undefined) {
    risks.push(
      `${publishes}, because this application has emptied ${formatUri(refilled.deletion.directory)}. Another write has filled that directory since. If that write had this key's rows too, they now appear twice. A job that always deletes before it writes needs no key`,
    );
  }
  if (byOther !== undefined) {
    risks.push(
      `${publishes}, because another session of this application has emptied ${formatUri(byOther.deletion.directory)}. If that session meant to erase the rows for good, delete them again`,
    );
  }
  return risks;
}
