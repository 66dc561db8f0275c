import type { RequestKind } from '../../adapters/decorators/intercepted-store.js';
import type { ErrorReasonName } from '../../core/errors.js';
import type { PrometheusMetrics } from '../../observability/prometheus-metrics.js';
import type { StoreErrorKind } from '../../ports/object-store.js';
import { errorReasons } from '../../rpc/proto.js';
import type { GrpcService } from '../../rpc/server/server.js';

const requestKinds = Object.keys({
  initiate: 0,
  part: 0,
  complete: 0,
  abort: 0,
  put: 0,
  get: 0,
  head: 0,
  delete: 0,
  delete_many: 0,
  list: 0,
  list_uploads: 0,
  list_parts: 0,
  lifecycle: 0,
} satisfies Record<RequestKind, 0>);

const transient: readonly StoreErrorKind[] = ['throttled', 'unavailable', 'timeout'];
/**
 * The errors that indicate a problem with the store. Other errors, such as "not found", are normal in the
 * commit protocol.
 */
const storeTroubles: readonly StoreErrorKind[] = [...transient, 'access-denied'];
const retryReasons: readonly StoreErrorKind[] = [...transient, 'expired-credentials', 'no-credentials'];

/**
 * Only the reasons that CommitJob is expected to fail with, because each label value adds one series per
 * histogram bucket.
 */
const failuresOfJobCommits: readonly ErrorReasonName[] = [
  ...(['JOB_NOT_FOUND', 'DESTINATION_EXISTS', 'DUPLICATE_KEY', 'WINNER_NOT_COMMITTED'] as const),
  ...(['JOB_ABORTED', 'JOB_SUPERSEDED', 'JOB_COMMITTED', 'FOREIGN_OBJECT', 'RECORD_UNREADABLE'] as const),
  ...(['STORE_UNAVAILABLE', 'STORE_ACCESS_DENIED', 'TOO_MANY_FILES', 'TABLE_DAMAGED', 'INTERNAL'] as const),
  ...(['KEY_IN_DOUBT', 'STALE_READ', 'PATH_OUTSIDE_DESTINATION'] as const),
];

/**
 * Initializes counters and histograms to 0 for all label values that are known in advance. Without this, a
 * series would first appear with the value 1, and Prometheus would not count that as an increase.
 */
export function beginMetrics(
  metrics: PrometheusMetrics,
  stores: Iterable<string>,
  services: readonly GrpcService[],
): void {
  metrics.gauge('commitbridge_rpcs_in_flight', 0);
  metrics.begin('commitbridge_handshake_failures_total');
  metrics.begin('commitbridge_commit_wait_seconds');
  metrics.begin('commitbridge_emptied_partitions_total');
  for (const result of ['abort', 'finish', 'roll-back', 'leave', 'failed'])
    metrics.begin('commitbridge_repairs_total', { result });
  for (const result of ['ok', 'failed']) metrics.begin('commitbridge_gc_runs_total', { result });
  for (const reason of errorReasons) metrics.begin('commitbridge_errors_total', { reason });
  for (const result of ['ok', ...errorReasons]) metrics.begin('commitbridge_task_commits_total', { result });
  for (const result of ['ok', ...failuresOfJobCommits]) {
    metrics.begin('commitbridge_job_commit_duration_seconds', { result });
  }
  for (const { path } of services.flatMap(({ definition }) => Object.values(definition))) {
    const labels = { rpc_method: path.slice(1), rpc_response_status_code: 'OK' };
    metrics.begin('rpc_server_call_duration_seconds', labels);
  }
  for (const store of stores) {
    metrics.begin('commitbridge_store_uploads_maybe_orphaned_total', { store });
    for (const op of requestKinds) {
      metrics.begin('commitbridge_store_request_duration_seconds', { store, op });
      for (const result of ['ok', ...storeTroubles]) {
        metrics.begin('commitbridge_store_requests_total', { store, op, result });
      }
      for (const reason of retryReasons) {
        metrics.begin('commitbridge_store_retries_total', { store, op, reason });
      }
    }
  }
}
