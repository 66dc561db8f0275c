/** The help text and buckets of a metric. A metric without a definition uses its name as its help text. */
export interface MetricDefinition {
  readonly help: string;
  /** The bucket bounds of a histogram, in the metric's unit. */
  readonly buckets?: readonly number[];
}

const requestSeconds = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30];
const callSeconds = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10, 30, 60, 300, 1_800];

export const metricDefinitions: Readonly<Record<string, MetricDefinition>> = {
  // This is OpenTelemetry's `rpc.server.call.duration` in Prometheus naming.
  rpc_server_call_duration_seconds: { help: 'Duration of gRPC calls.', buckets: callSeconds },
  commitbridge_rpcs_in_flight: { help: 'gRPC calls in progress.' },
  commitbridge_build_info: { help: 'Always 1; the version is a label.' },
  commitbridge_store_up: {
    help: '1 if every staging root on the store responded to its last check, otherwise 0.',
  },
  commitbridge_root_up: { help: '1 if the root and its staging root passed their last check, otherwise 0.' },
  commitbridge_store_requests_total: { help: 'Requests to a store, by kind and result.' },
  commitbridge_store_request_duration_seconds: {
    help: 'Duration of store requests.',
    buckets: requestSeconds,
  },
  commitbridge_store_retries_total: { help: 'Store requests that were retried, by reason.' },
  commitbridge_store_uploads_maybe_orphaned_total: {
    help: 'Requests to create an upload that were retried after no response. The first attempt may have left an untracked upload.',
  },
  commitbridge_job_commit_duration_seconds: {
    help: 'Duration of job commits, by result.',
    buckets: callSeconds,
  },
  commitbridge_commit_wait_seconds: {
    help: 'Time for which a commit waited for conflicting commits. Commits that did not wait are not counted.',
    buckets: callSeconds,
  },
  commitbridge_emptied_partitions_total: {
    help: 'Partitions that lost their rows in a commit and got none.',
  },
  commitbridge_repairs_total: {
    help: 'Stale jobs that this daemon has ended, by result: abort, finish, roll-back, leave or failed.',
  },
  commitbridge_damaged_tables: {
    help: 'Tables that hold a part of a job which a repair had to leave, by staging root.',
  },
  commitbridge_blocked_tables: { help: 'Tables with a dead job that no repair has ended, by staging root.' },
  commitbridge_gc_runs_total: { help: 'Automatic gc runs of this daemon, by result: ok or failed.' },
  commitbridge_task_commits_total: { help: 'Commits of task attempts, by result.' },
  commitbridge_handshake_failures_total: {
    help: 'Connections that failed before HTTP/2 was established, such as a TLS mismatch or a rejected certificate.',
  },
  commitbridge_tls_certificate_expiry_timestamp_seconds: {
    help: 'When the certificate of the daemon expires, in seconds since 1970.',
  },
  // The next two metrics follow the naming of cert-manager and of Prometheus's own reload metric.
  commitbridge_tls_certificate_renewal_timestamp_seconds: {
    help: 'When the certificate of the daemon becomes overdue for renewal, in seconds since 1970.',
  },
  commitbridge_secrets_last_reload_successful: {
    help: '0 if the last reload of the tokens or certificates failed and the previous ones are still in use, otherwise 1.',
  },
  commitbridge_errors_total: { help: 'Errors returned to clients, by reason.' },
};
