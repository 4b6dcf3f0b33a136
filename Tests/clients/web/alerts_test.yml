rule_files: [../../../monitoring/alerts.yml]
tests:
  - interval: 1m
    input_series:
      - { series: 'leibrix_dataset_age_seconds{instance="sick"}', values: 0+60x30 }
      - { series: 'leibrix_dataset_fresh_within_seconds{instance="sick"}', values: 600x30 }
      - { series: 'leibrix_dataset_age_seconds{instance="well"}', values: 0+60x30 }
      - { series: 'leibrix_dataset_fresh_within_seconds{instance="well"}', values: 3600x30 }
      - { series: 'leibrix_dataset_age_seconds{instance="unlimited"}', values: 0+60x30 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{ labels: '{instance="sick"}', value: 1 }]
  - interval: 1m
    input_series:
      - { series: 'up{job="leibrix",instance="sick"}', values: 0x30 }
      - { series: 'up{job="leibrix",instance="well"}', values: 1x30 }
      - { series: 'leibrix_datasets_not_ready{instance="sick"}', values: 1x30 }
      - { series: 'leibrix_datasets_not_ready{instance="well"}', values: 0x25 1x5 }
      - { series: 'leibrix_dataset_failed{instance="sick"}', values: 1x30 }
      - { series: 'leibrix_dataset_failed{instance="well"}', values: 0x30 }
      - { series: 'leibrix_mirror_failed{instance="sick"}', values: 1x30 }
      - { series: 'leibrix_mirror_failed{instance="well"}', values: 0x25 1x5 }
      - { series: 'leibrix_mirror_unverified{instance="sick"}', values: 1x30 }
      - { series: 'leibrix_mirror_unverified{instance="well"}', values: 0x30 }
      - { series: 'leibrix_tenant_crashes_total{instance="sick"}', values: 0x25 1x5 }
      - { series: 'leibrix_tenant_crashes_total{instance="well"}', values: 1x30 }
      - { series: 'leibrix_store_away{instance="sick"}', values: 1x30 }
      - { series: 'leibrix_store_away{instance="well"}', values: 0x30 }
      - { series: 'leibrix_statements_waiting{instance="sick"}', values: 4x30 }
      - { series: 'leibrix_statements_waiting{instance="well"}', values: 0x28 9x2 }
      - { series: 'leibrix_statements_total{instance="sick",outcome="failed"}', values: 0+20x30 }
      - { series: 'leibrix_statements_total{instance="sick",outcome="finished"}', values: 0+80x30 }
      - { series: 'leibrix_statements_total{instance="well",outcome="failed"}', values: 0+1x30 }
      - { series: 'leibrix_statements_total{instance="well",outcome="finished"}', values: 0+99x30 }
      - { series: 'leibrix_statement_seconds_bucket{instance="sick",le="8.388608"}', values: 0+100x30 }
      - { series: 'leibrix_statement_seconds_bucket{instance="sick",le="+Inf"}', values: 0+100x30 }
      - { series: 'leibrix_statement_seconds_bucket{instance="well",le="0.016384"}', values: 0+100x30 }
      - { series: 'leibrix_statement_seconds_bucket{instance="well",le="+Inf"}', values: 0+100x30 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{ labels: '{instance="sick"}', value: 10 }]
  - interval: 1m
    input_series:
      - { series: 'leibrix_stream_dropped_rows{instance="sick",tenant="old"}', values: 3x25 4x5 }
      - { series: 'leibrix_stream_dropped_rows{instance="sick",tenant="new"}', values: _x25 1x5 }
      - { series: 'leibrix_stream_dropped_rows{instance="well"}', values: 3x5 _x15 3x10 }
      - { series: 'leibrix_sink_dropped_rows{instance="sick",tenant="old"}', values: 3x25 4x5 }
      - { series: 'leibrix_sink_dropped_rows{instance="sick",tenant="new"}', values: _x25 1x5 }
      - { series: 'leibrix_sink_dropped_rows{instance="well"}', values: 3x5 _x15 3x10 }
      - { series: 'leibrix_source_bad_records{instance="sick",tenant="old"}', values: 3x25 4x5 }
      - { series: 'leibrix_source_bad_records{instance="sick",tenant="new"}', values: _x25 1x5 }
      - { series: 'leibrix_source_bad_records{instance="well"}', values: 3x5 _x15 3x10 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{ labels: '{instance="sick"}', value: 6 }]
  - interval: 1m
    input_series:
      - { series: 'leibrix_mirror_repairs{instance="sick"}', values: 0x25 1x5 }
      - { series: 'leibrix_mirror_repairs{instance="well"}', values: 1x30 }
      - { series: 'leibrix_mirror_needs_owner{instance="sick"}', values: 0x25 1x5 }
      - { series: 'leibrix_mirror_needs_owner{instance="well"}', values: 0x30 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{ labels: '{instance="sick"}', value: 2 }]
  - interval: 1m
    input_series:
      - { series: 'leibrix_archive_failing{instance="sick"}', values: 1x30 }
      - { series: 'leibrix_archive_failing{instance="well"}', values: 0x28 1x2 }
      - { series: 'leibrix_archive_lag_seconds{instance="sick"}', values: 600x30 }
      - { series: 'leibrix_archive_lag_seconds{instance="well"}', values: 5x30 }
      - { series: 'leibrix_archive_dropped_bytes{instance="sick"}', values: 9x30 }
      - { series: 'leibrix_archive_dropped_bytes{instance="well"}', values: 0x30 }
      - { series: 'leibrix_archive_gaps{instance="sick"}', values: 1x30 }
      - { series: 'leibrix_archive_gaps{instance="well"}', values: 0x30 }
      - { series: 'leibrix_archive_damaged_objects{instance="sick"}', values: 0x25 1x5 }
      - { series: 'leibrix_archive_damaged_objects{instance="well"}', values: 0x30 }
      - { series: 'leibrix_archive_fenced{instance="sick"}', values: 1x30 }
      - { series: 'leibrix_archive_fenced{instance="well"}', values: 0x30 }
      - { series: 'leibrix_archive_paused{instance="sick"}', values: 1x30 }
      - { series: 'leibrix_archive_paused{instance="well"}', values: 0x25 1x5 }
      - { series: 'leibrix_tables_damaged{instance="sick"}', values: 1x30 }
      - { series: 'leibrix_tables_damaged{instance="well"}', values: 0x30 }
      - { series: 'leibrix_disk_free_bytes{instance="sick"}', values: 4096x30 }
      - { series: 'leibrix_disk_free_bytes{instance="well"}', values: 9000000000x30 }
      - { series: 'leibrix_disk_wait_seconds{instance="sick"}', values: 40x30 }
      - { series: 'leibrix_disk_wait_seconds{instance="well"}', values: 1x30 }
      - { series: 'leibrix_homes_not_served{instance="sick"}', values: 1x30 }
      - { series: 'leibrix_homes_not_served{instance="well"}', values: 0x28 1x2 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{ labels: '{instance="sick"}', value: 11 }]
  - interval: 1m
    input_series:
      - { series: 'leibrix_answer_mismatches_total{instance="sick"}', values: 0x25 1x5 }
      - { series: 'leibrix_tenant_answer_mismatches_total{instance="sick",tenant="acme"}', values: 1x30 }
      - { series: 'leibrix_answer_mismatches_total{instance="well"}', values: 0x30 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{ labels: '{instance="sick"}', value: 2 }]
  - interval: 1m
    input_series:
      - { series: 'leibrix_invariant_failures_total{instance="sick"}', values: 0x25 1x5 }
      - { series: 'leibrix_tenant_invariant_failures_total{instance="sick",tenant="acme"}', values: 1x30 }
      - { series: 'leibrix_invariant_failures_total{instance="well"}', values: 0x30 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{ labels: '{instance="sick"}', value: 2 }]
  - interval: 1m
    input_series:
      - { series: 'leibrix_latency_target_queries_total{tenant="t",role="sick",instance="a"}', values: 0+90x30 }
      - { series: 'leibrix_latency_target_queries_total{tenant="t",role="sick",instance="b"}', values: 0+10x30 }
      - { series: 'leibrix_latency_target_misses_total{tenant="t",role="sick",instance="b"}', values: 0+6x30 }
      - { series: 'leibrix_latency_target_queries_total{tenant="t",role="well"}', values: 0+100x30 }
      - { series: 'leibrix_latency_target_misses_total{tenant="t",role="well"}', values: 0+4x30 }
      - { series: 'leibrix_latency_target_queries_total{tenant="sick"}', values: 0+100x30 }
      - { series: 'leibrix_latency_target_misses_total{tenant="sick"}', values: 0+50x30 }
    promql_expr_test:
      - expr: count by (tenant, role) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{ labels: '{tenant="t",role="sick"}', value: 1 }, { labels: '{tenant="sick"}', value: 1 }]
