import type { UploadIdentity } from '../../core/records/attempt-record.js';
import type { AppContext } from '../context.js';
import { Limit } from '../support/limit.js';
import { eachLimit } from '../support/map-limit.js';

/** The caller must make sure that these uploads may be aborted. The rules are in `src/core/uploads/abort-rule.ts`. */
export async function abortUploads(
  ctx: Pick<AppContext, 'roots' | 'options'>,
  uploads: readonly UploadIdentity[],
  limit = new Limit(ctx.options.recordConcurrency),
): Promise<void> {
  await eachLimit(uploads, ctx.options.recordConcurrency, (upload) =>
    limit.run(() => ctx.roots.storeOf(upload).abort(upload)),
  );
}
