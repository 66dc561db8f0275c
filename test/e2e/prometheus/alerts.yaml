# What promtool lets the rules see, and which alerts it then expects.
rule_files: [../../../deploy/prometheus/alerts.yaml]
evaluation_interval: 1m
tests:
  - name: nothing is wrong, and a job that somebody else's files stand in the way of is no reason to wake anybody
    interval: 1m
    input_series:
      - { series: 'up{job="commitbridge", instance="a"}', values: 1x60 }
      - { series: 'process_start_time_seconds{job="commitbridge", instance="a"}', values: 0x60 }
      - { series: 'commitbridge_store_up{instance="a", store="main"}', values: 1x60 }
      - {
          series: 'commitbridge_job_commit_duration_seconds_count{instance="a", result="ok"}',
          values: 0+1x60,
        }
      - series: commitbridge_job_commit_duration_seconds_count{instance="a", result="DESTINATION_EXISTS"}
        values: 0x30 1x30
      - { series: 'commitbridge_errors_total{instance="a", reason="DESTINATION_EXISTS"}', values: 0x30 1x30 }
      - { series: 'commitbridge_errors_total{instance="a", reason="INTERNAL"}', values: 0x60 }
      - { series: 'commitbridge_handshake_failures_total{instance="a"}', values: 0x30 3x30 }
      - { series: 'commitbridge_tls_certificate_renewal_timestamp_seconds{instance="a"}', values: 86400x60 }
      - {
          series: 'commitbridge_secrets_last_reload_successful{instance="a", kind="tokens"}',
          values: 1x30 0x2 1x30,
        }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 40m, exp_samples: [] }

  - name: everything is wrong
    interval: 1m
    input_series:
      - { series: 'up{job="commitbridge", instance="b"}', values: 1x30 0x30 }
      - { series: 'process_start_time_seconds{job="commitbridge", instance="a"}', values: 0+60x60 }
      - { series: 'commitbridge_store_up{instance="a", store="main"}', values: 1x30 0x30 }
      - { series: 'commitbridge_root_up{instance="a", store="main", root="s3://lake"}', values: 1x30 0x30 }
      - { series: 'commitbridge_job_commit_duration_seconds_count{instance="a", result="ok"}', values: 0x60 }
      - series: commitbridge_job_commit_duration_seconds_count{instance="a", result="STORE_UNAVAILABLE"}
        values: 0x20 1x40
      # The first of its kind: it was there at 0 before.
      - { series: 'commitbridge_errors_total{instance="a", reason="RECORD_UNREADABLE"}', values: 0x30 1x30 }
      - { series: 'commitbridge_errors_total{instance="a", reason="UNAUTHENTICATED"}', values: 0+1x60 }
      - { series: 'commitbridge_handshake_failures_total{instance="a"}', values: 0x60 }
      - { series: 'commitbridge_tls_certificate_renewal_timestamp_seconds{instance="a"}', values: 0x60 }
      - {
          series: 'commitbridge_secrets_last_reload_successful{instance="a", kind="tokens"}',
          values: 1x20 0x40,
        }
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="CommitbridgeCallersRefused", severity="warning"}', value: 1 }
          - { labels: '{alertname="CommitbridgeCertificateExpires", severity="critical"}', value: 1 }
          - { labels: '{alertname="CommitbridgeDown", severity="critical"}', value: 1 }
          - { labels: '{alertname="CommitbridgeErrors", severity="warning"}', value: 1 }
          - { labels: '{alertname="CommitbridgeJobsFail", severity="warning"}', value: 1 }
          - { labels: '{alertname="CommitbridgeRestarts", severity="warning"}', value: 1 }
          - { labels: '{alertname="CommitbridgeRootDown", severity="critical"}', value: 1 }
          - { labels: '{alertname="CommitbridgeSecretsNotRead", severity="warning"}', value: 1 }
          - { labels: '{alertname="CommitbridgeStoreDown", severity="critical"}', value: 1 }
