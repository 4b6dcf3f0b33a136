# Prometheus alert rules. Scrape /metrics of every process in a job whose name begins with "leibrix".
# Alerts that name a tenant, role, dataset, mirror, source, stream or sink need an administrator's basic_auth in that job.
groups:
  - name: leibrix
    rules:
      - alert: LeibrixDown
        expr: up{job=~"leibrix.*"} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: Check the process and its log.
      - alert: LeibrixClusterStoreUnreachable
        expr: leibrix_store_away == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot reach etcd"
          description: Refreshes, definitions and failover wait for it. Run leibrix status.
      - alert: LeibrixDatasetNotReady
        expr: leibrix_datasets_not_ready > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} datasets on {{ $labels.instance }} have no READY epoch"
          description: GET /ready names them, and leibrix.loads shows their progress or error.
      - alert: LeibrixRefreshFailing
        expr: leibrix_dataset_failed == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Dataset {{ $labels.dataset }} of {{ $labels.tenant }} is going stale"
          description: Its READY epochs keep serving. leibrix.datasets has the reason.
      - alert: LeibrixDatasetOverdue
        expr: leibrix_dataset_age_seconds > leibrix_dataset_fresh_within_seconds
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Dataset {{ $labels.dataset }} of {{ $labels.tenant }} has had no new rows within its fresh_within"
          description: Its pipeline may have stopped. leibrix.datasets shows when its rows last changed.
      - alert: LeibrixAnswerMismatch
        expr: '{__name__=~"leibrix_(tenant_)?answer_mismatches_total"} > 0'
        labels: { severity: critical }
        annotations:
          summary: "An accelerated answer on {{ $labels.instance }} was wrong"
          description: Such statements now run without acceleration. Find answer.mismatch in the log, and report it.
      - alert: LeibrixInvariantFailed
        expr: '{__name__=~"leibrix_(tenant_)?invariant_failures_total"} > 0'
        labels: { severity: critical }
        annotations:
          summary: "An internal check has failed on {{ $labels.instance }}"
          description: Its statement or load was stopped. Find invariant.failed in the log, and report it.
      - alert: LeibrixMirrorFailing
        expr: leibrix_mirror_failed == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Mirror {{ $labels.mirror }} of {{ $labels.tenant }} does not follow its source"
          description: It keeps serving its last rows. leibrix.mirrors has the reason.
      - alert: LeibrixMirrorUnverified
        expr: leibrix_mirror_unverified == 1
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "Mirror {{ $labels.mirror }} of {{ $labels.tenant }} differs from its source, or cannot be verified"
          description: See verify_error in leibrix.mirrors. VERIFY MIRROR with REPAIR reloads what differs.
      - alert: LeibrixMirrorRepaired
        expr: increase(leibrix_mirror_repairs[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Mirror {{ $labels.mirror }} of {{ $labels.tenant }} differed from its source for no known reason"
          description: Its verification repairs it. Find out what changed the source's rows without being logged.
      - alert: LeibrixMirrorNeedsOwner
        expr: leibrix_mirror_needs_owner == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Mirror {{ $labels.mirror }} of {{ $labels.tenant }} needs a statement from its source's owner"
          description: owner_action in leibrix.mirrors has it. Until then the source may refuse updates of the table.
      # The second half of these three covers rows that were dropped before the first scrape.
      - alert: LeibrixStreamDropsRows
        expr: |
          leibrix_stream_dropped_rows > min_over_time(leibrix_stream_dropped_rows[15m])
            or (leibrix_stream_dropped_rows > 0
              unless last_over_time(leibrix_stream_dropped_rows[1d] offset 15m))
        labels: { severity: warning }
        annotations:
          summary: "Stream {{ $labels.stream }} of {{ $labels.tenant }} has dropped rows"
          description: See late and failed in leibrix.operators. Raise the watermark's delay, or use LATE DATA TO.
      - alert: LeibrixSinkDropsRows
        expr: |
          leibrix_sink_dropped_rows > min_over_time(leibrix_sink_dropped_rows[15m])
            or (leibrix_sink_dropped_rows > 0
              unless last_over_time(leibrix_sink_dropped_rows[1d] offset 15m))
        labels: { severity: warning }
        annotations:
          summary: "The query of sink {{ $labels.sink }} of {{ $labels.tenant }} has dropped rows"
          description: See late and failed in leibrix.operators, and error in leibrix.sinks.
      - alert: LeibrixSourceRejectsRows
        expr: |
          leibrix_source_bad_records > min_over_time(leibrix_source_bad_records[15m])
            or (leibrix_source_bad_records > 0
              unless last_over_time(leibrix_source_bad_records[1d] offset 15m))
        labels: { severity: warning }
        annotations:
          summary: "Source {{ $labels.source }} of {{ $labels.tenant }} has set records aside"
          description: leibrix.sources has the reason, and names the dead-letter file.
      - alert: LeibrixArchiveFailing
        expr: leibrix_archive_failing > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot upload to its archive, or follow it"
          description: leibrix.archive has the reason.
      - alert: LeibrixArchiveBehind
        expr: leibrix_archive_lag_seconds > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The archive or follower of {{ $labels.instance }} is {{ $value | humanizeDuration }} behind"
          description: Later commits cannot be restored yet. See leibrix.archive.
      - alert: LeibrixArchiveBacklogDropped
        expr: leibrix_archive_dropped_bytes > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has given up commits that its archive lacks"
          description: These times may not be restorable. Take a backup, and bring the bucket back.
      - alert: LeibrixArchiveGap
        expr: leibrix_archive_gaps > 0
        labels: { severity: warning }
        annotations:
          summary: "The archive of {{ $labels.instance }} has times that cannot be restored"
          description: leibrix verify URL prints them. A gap goes with archive.retain.
      - alert: LeibrixArchiveDamaged
        expr: |
          leibrix_archive_damaged_objects > 0
            unless leibrix_archive_damaged_objects == leibrix_archive_damaged_objects offset 1h
        labels: { severity: critical }
        annotations:
          summary: "Objects in the archive of {{ $labels.instance }} were missing or damaged"
          description: The newest state is uploaded again. Run leibrix verify URL, and look for an expiry rule.
      - alert: LeibrixFenced
        expr: leibrix_archive_fenced == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} takes no writes, since another server writes its archive"
          description: Send its clients to that server, and stop this one.
      - alert: LeibrixRestorePaused
        expr: leibrix_archive_paused == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} was restored, and is still paused"
          description: Its mirrors, sources, sinks, uploads and retain wait for leibrix resume.
      - alert: LeibrixTableDamaged
        expr: leibrix_tables_damaged > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} tables on {{ $labels.instance }} cannot be read"
          description: See damage in leibrix.tables. Backups and uploads of their databases fail meanwhile.
      - alert: LeibrixDiskFull
        expr: leibrix_disk_free_bytes < 256e6
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "The data directory of {{ $labels.instance }} has {{ $value | humanize }}B free"
          description: Writes are refused once it is full. Free space, or drop something.
      - alert: LeibrixDiskStalled
        expr: leibrix_disk_wait_seconds > 10
        labels: { severity: critical }
        annotations:
          summary: "The disk of {{ $labels.instance }} does not respond"
          description: Commits wait for it. A worker exits after 30 s.
      - alert: LeibrixHomeNotServed
        expr: leibrix_homes_not_served > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} homes are not served"
          description: leibrix status names their workers, whose logs have the reason.
      - alert: LeibrixHomeUnconfirmed
        expr: leibrix_homes_unconfirmed > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} homes are not served since the cluster's store was restored"
          description: Start all workers, or choose a copy with leibrix status and leibrix cluster rehome.
      - alert: LeibrixHomeCopyKept
        expr: leibrix_home_copies_kept > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} copies of homes may have commits that are not served"
          description: leibrix status lists them. They are never deleted automatically.
      - alert: LeibrixTenantCrashed
        expr: increase(leibrix_tenant_crashes_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "A tenant's process ended unexpectedly on {{ $labels.instance }}"
          description: It restarts by itself. The server's log names the tenant.
      - alert: LeibrixStatementsFailing
        expr: |
          sum without (outcome) (rate(leibrix_statements_total{outcome="failed"}[5m]))
            / sum without (outcome) (rate(leibrix_statements_total[5m])) > 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of statements fail on {{ $labels.instance }}"
          description: leibrix.queries has their errors.
      - alert: LeibrixStatementsSlow
        expr: histogram_quantile(0.95, rate(leibrix_statement_seconds_bucket[5m])) > 2
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The 95th percentile is {{ $value | humanizeDuration }} on {{ $labels.instance }}"
          description: Look for slow statements, and for the route "source", in leibrix.queries.
      - alert: LeibrixLatencyTargetMissed
        expr: |
          sum by (job, tenant, role) (rate(leibrix_latency_target_misses_total[5m]))
            / sum by (job, tenant, role) (rate(leibrix_latency_target_queries_total[5m])) > 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The p95 of {{ or $labels.role $labels.tenant }} misses its latency_target"
          description: leibrix.usage has the time that its queries waited, and leibrix.query_shapes the slow ones.
      - alert: LeibrixStatementsQueued
        expr: leibrix_statements_waiting > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Statements keep waiting for the engine on {{ $labels.instance }}"
          description: Raise threads or the tenant's concurrency, or add a worker.
