# Each scrape job is one cluster. Rules about the whole cluster ignore nodes
# without a lease, because the shard map of such a node may be outdated.
groups:
  # The conditions that `troupectl health` reports on nodes with a lease.
  - name: troupe-health
    rules:
      - alert: TroupeUrgentCondition
        expr: |
          max by (job, condition, subject) (
            troupe_condition{severity="urgent", condition!="messages_parked"}
            and on (job, instance) troupe_lease_seconds > 0)
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} reports {{ $labels.condition }} {{ $labels.subject }}"
          description: "Run `troupectl health` for the cause and the remedy."
      - alert: TroupeWarningCondition
        expr: |
          max by (job, condition, subject) (
            troupe_condition{severity="warning", condition!="timers_overdue"}
            and on (job, instance) troupe_lease_seconds > 0)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} reports {{ $labels.condition }} {{ $labels.subject }}"
          description: "Run `troupectl health` for the cause and the remedy."

  - name: troupe-availability
    rules:
      - alert: TroupeClusterUnreachable
        expr: |
          max by (job) (up{job=~"troupe.*"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No node of {{ $labels.job }} answers."
          description: "Check the nodes' processes, the network and the scraper's credentials."
      - alert: TroupeNodeUnreachable
        expr: |
          up{job=~"troupe.*"} == 0 and on (job) max by (job) (up{job=~"troupe.*"}) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer."
          description: "Restart the node, or remove it from the cluster and from the scrape targets."
      - alert: TroupeNoQuorum
        expr: |
          max by (job) (troupe_lease_seconds) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has lost its quorum."
          description: "Start the missing voters. Run `troupectl health` for the cause and the remedy."
      - alert: TroupeNodeCutOff
        expr: |
          troupe_lease_seconds == 0
          and on (job) max by (job) (troupe_lease_seconds) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach the quorum."
          description: "Check its links to the other nodes."
      - alert: TroupeClockWrong
        expr: |
          abs(troupe_clock_skew_seconds) > 2
          or increase(troupe_clock_faults_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} has jumped, or disagrees with the cluster."
          description: "Check its time synchronization. `troupectl health` shows the difference."
      - alert: TroupeMembersMissing
        expr: |
          max by (job) (
            troupe_nodes{status=~"suspected|down"}
            and on (job, instance) troupe_lease_seconds > 0) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has members that are suspected or down."
          description: "`troupectl nodes` names them. Restart or remove them."
      - alert: TroupePartitionsNotRunning
        expr: |
          max by (job, region) (
            sum without (stage) (troupe_partitions{stage!="running"})
            and on (job, instance) troupe_lease_seconds > 0) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "Partitions of {{ $labels.region }} are not running."
          description: "Run `troupectl health` for the cause and the remedy."

  - name: troupe-data
    rules:
      - alert: TroupeUnderReplicated
        expr: |
          max by (job, region) (
            sum without (disks) (troupe_durable_partitions{disks!="3"})
            and on (job, instance) troupe_lease_seconds > 0) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Partitions of {{ $labels.region }} have fewer than three replicas in sync."
          description: "Restart the missing node, or add a node."
      - alert: TroupeCommitsBlocked
        expr: |
          max by (job, region, keeper) (troupe_durable_blocked) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Commits in {{ $labels.region }} wait for the replica on {{ $labels.keeper }}."
          description: "Run `troupectl health` for the cause and the remedy."
      - alert: TroupeStateLost
        expr: |
          max by (job) (increase(troupe_events_total{event="state_lost"}[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "A partition of {{ $labels.job }} has lost its state."
          description: "`troupectl events` names the partition."
      - alert: TroupeDiskCorruption
        expr: |
          troupe_durable_log_damaged > 0
          or increase(troupe_damaged_files_total[1h]) > 0
          or troupe_damage_age_seconds >= 0 < 3600
          or troupe_entity_store_lost_partitions > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has found a corrupt file."
          description: "Check the disk. Run `troupectl health` before you restart the node."
      - alert: TroupeStoreErrors
        expr: |
          increase(troupe_entity_store_errors_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The entity store of {{ $labels.instance }} has met I/O errors."
          description: "Check the disk. Run `troupectl health` for the error."
      - alert: TroupeNetworkCorruption
        expr: |
          increase(troupe_link_damaged_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has received data with a bad checksum."
          description: "Check the network hardware."
      - alert: TroupeBackupFollowerStopped
        expr: |
          min by (job) (troupe_backup_age_seconds)
            > 2 * max by (job) (troupe_backup_interval_seconds > 0)
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "The follower of {{ $labels.job }} has stopped saving cuts."
          description: "Check troupectl backup follow, its destination, and troupectl health."
      - alert: TroupeBackupOld
        expr: |
          max by (job) (troupe_backup_age_seconds) > 2 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The last backup of {{ $labels.job }} is older than two days."
          description: "Check the job that creates backups."
      - alert: TroupeNoBackup
        expr: |
          max by (job) (troupe_backup_age_seconds) == -1
          and on (job) troupe_durable_partitions > 0
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has durable regions, but no backup."
          description: "Schedule backups."

  - name: troupe-application
    rules:
      - alert: TroupeProcessCrashed
        expr: |
          max by (job) (increase(troupe_events_total{event="partition_crashed"}[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Application code has crashed a process of {{ $labels.job }}."
          description: "`troupectl events` names the partition."
      - alert: TroupeHandlersFailing
        expr: |
          sum by (job, region) (rate(troupe_handler_failures_total[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Handlers of {{ $labels.region }} keep failing."
          description: "The nodes' logs have the errors."
      - alert: TroupeMessagesDropped
        expr: |
          sum by (job, reason) (rate(troupe_messages_dropped_total[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} keeps dropping messages with the error {{ $labels.reason }}."
          description: "`troupectl watch --local` shows the dead letters of a node."
      - alert: TroupeFeedStalled
        expr: |
          max by (job, region, stream) (troupe_feed_oldest_seconds) > 300
          unless on (job, region, stream) troupe_feed_paused == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Messages in {{ $labels.stream }} have waited over five minutes for {{ $labels.region }}."
          description: "Run `troupectl health` for the cause and the remedy."

  - name: troupe-regions
    rules:
      - alert: TroupeCallsFailing
        expr: |
          sum by (job, region) (rate(troupe_errors_total{reason!="handler_failed"}[5m]))
          > 0.05 * sum by (job, region) (rate(troupe_calls_total[5m]))
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.region }} has more than 5 errors per 100 handled calls."
          description: "The dashboard shows the reasons. Run `troupectl health` for the cause."
      - alert: TroupeRequestsSlow
        expr: |
          histogram_quantile(0.99,
            sum by (job, region, le) (rate(troupe_request_seconds_bucket[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Over 1 % of the requests to {{ $labels.region }} take more than a second."
          description: "Compare the queue, handler and commit times on the dashboard."
      - alert: TroupeOutboxBacklog
        expr: |
          sum by (job, region) (troupe_entity_outbox_messages) > 10000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Over 10,000 messages and effects of {{ $labels.region }} are unfinished."
          description: "Check their receivers, and the services that the effects call."
      - alert: TroupeMessagesParked
        expr: |
          sum by (job, region) (troupe_entity_parked_messages) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Entities of {{ $labels.region }} have parked messages."
          description: "`troupectl entities {{ $labels.region }} --parked` lists them."
      - alert: TroupeTimersLate
        expr: |
          sum by (job, region) (rate(troupe_entity_late_timers_total[5m]))
          > 0.1 * sum by (job, region) (rate(troupe_entity_timers_total[5m]))
          or max by (job, region) (troupe_entity_oldest_timer_seconds) > 30
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Over 10 % of the timers of {{ $labels.region }} fire late, or one is over 30 s overdue."
          description: "Look for busy partitions with `troupectl top`, and for backlogs with `troupectl pending {{ $labels.region }}`."
      - alert: TroupeWorkPaused
        expr: |
          sum by (job, region) (troupe_entity_paused_partitions) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Work of {{ $labels.region }} has been paused for an hour."
          description: "`troupectl pending {{ $labels.region }}` lists the pauses."

  - name: troupe-resources
    rules:
      - alert: TroupeDiskNearlyFull
        expr: |
          troupe_data_free_bytes < 2 ^ 30
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has less than 1 GiB of free disk space."
          description: "Add space. Durable writes stop below 64 MiB."
      - alert: TroupeMemoryNearlyFull
        expr: |
          process_resident_memory_bytes / (troupe_memory_limit_bytes > 0) > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses over 90 % of its memory limit."
          description: "Raise the limit, or add nodes."
      - alert: TroupeCertificateExpiring
        expr: |
          troupe_certificate_expires_seconds < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires within two weeks."
          description: "Renew the certificate."
      - alert: TroupePortUnprotected
        expr: |
          troupe_insecure == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} serves {{ $labels.port }} without authentication."
          description: "Set up TLS and access control."
