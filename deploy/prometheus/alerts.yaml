# Prometheus alerts for Commitbridge. Add this file to rule_files. The first two alerts use generic metrics, so they
# assume that the job in scrape_configs is named `commitbridge`.
groups:
  - name: commitbridge
    rules:
      - alert: CommitbridgeDown
        expr: up{job="commitbridge"} == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: The daemon on {{ $labels.instance }} is not responding.
          description: Jobs retry for two minutes, unless commitbridge.endpoints lists another daemon. See the end of its log for the cause.

      - alert: CommitbridgeRestarts
        expr: changes(process_start_time_seconds{job="commitbridge"}[30m]) > 3
        labels: { severity: warning }
        annotations:
          summary: The daemon on {{ $labels.instance }} keeps restarting.
          description: Search its log for `not started` or `failed`, and check whether it ran out of memory.

      - alert: CommitbridgeStoreDown
        expr: commitbridge_store_up == 0 unless ignoring (root) commitbridge_root_up == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Store {{ $labels.store }} is not responding to the daemon on {{ $labels.instance }}.
          description: No job can write to this store. The log message `store does not answer` gives the cause.

      - alert: CommitbridgeRootDown
        expr: commitbridge_root_up == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: The daemon on {{ $labels.instance }} cannot use the root {{ $labels.root }}.
          description: >-
            Jobs in this root fail, and its dead jobs are not repaired. The log message `store does not answer` gives the cause.
            Run `commitbridge check` with the daemon's configuration to see what to change.

      # Every daemon of a staging root reports the same tables.
      - alert: CommitbridgeTableDamaged
        expr: max by (job, store, staging) (commitbridge_damaged_tables) > 0
        labels: { severity: critical }
        annotations:
          summary: A table whose job state is in {{ $labels.staging }} holds only a part of a job.
          description: >-
            Readers may get wrong rows. With the daemon's configuration, `commitbridge jobs list --state damaged` names the job, and
            `commitbridge jobs show TOKEN` lists the files. Overwrite the table or fix those files. To keep the table as it is, run
            `commitbridge jobs repair TOKEN --accept`.

      - alert: CommitbridgeTableBlocked
        expr: max by (job, store, staging) (commitbridge_blocked_tables) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: A dead job in {{ $labels.staging }} has not been repaired, and blocks its table.
          description: >-
            With the daemon's configuration, `commitbridge jobs list --state blocked` names the job. Fix the cause that the log
            message `job not repaired` gives, if there is one. Then run `commitbridge jobs repair TOKEN`.

      - alert: CommitbridgeJobsFail
        expr: |
          sum without (result) (increase(commitbridge_job_commit_duration_seconds_count{result!="ok"}[30m]))
            > sum without (result) (increase(commitbridge_job_commit_duration_seconds_count{result="ok"}[30m]))
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: More job commits fail than succeed on {{ $labels.instance }}.
          description: The log messages `rpc refused` and `rpc failed` for CommitJob give the cause.

      # These errors need an operator. Neither the client nor a retry can fix them.
      - alert: CommitbridgeErrors
        expr: |
          increase(commitbridge_errors_total{
            reason=~"INTERNAL|RECORD_UNREADABLE|FOREIGN_OBJECT|STORE_ACCESS_DENIED|BUCKET_NOT_FOUND"
          }[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} returns the error {{ $labels.reason }}.'
          description: The log messages `rpc refused` and `rpc failed` show the error, the call and the caller.

      - alert: CommitbridgeCallersRefused
        expr: |
          increase(commitbridge_errors_total{reason="UNAUTHENTICATED"}[15m]) > 10
            or increase(commitbridge_handshake_failures_total[15m]) > 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Callers of the daemon on {{ $labels.instance }} are failing to authenticate.
          description: Check whether a token or certificate was changed on one side only. The log messages `rpc refused` and `handshake failed` name the peer.

      - alert: CommitbridgeCertificateExpires
        expr: commitbridge_tls_certificate_renewal_timestamp_seconds < time()
        labels: { severity: critical }
        annotations:
          summary: The certificate of the daemon on {{ $labels.instance }} should have been renewed.
          description: Renew the certificate in tls.cert. Clients cannot connect after it expires.

      - alert: CommitbridgeSecretsNotRead
        expr: commitbridge_secrets_last_reload_successful == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The daemon on {{ $labels.instance }} cannot reload its {{ $labels.kind }}.
          description: It keeps using the previous ones until it restarts. The log message `could not reload the {{ $labels.kind }}` gives the cause.
