# SPDX-License-Identifier: Apache-2.0
# Alert rules. The severity page needs attention now, and ticket today. docs/deployment/monitoring.md lists them.
groups:
  - name: flexiconnect-messages
    rules:
      - alert: MessagesUnaccounted
        # Each broker knows its own; while messages move, the ledger's sides are read a moment apart.
        expr: max by (instance) (flexiconnect_ledger_unaccounted) > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} accepted messages are neither stored, dead-lettered, discarded, expired nor in flight"
          action: "flexiconnect ledger shows the action and transport; look the messages up with flexiconnect receipt"
      - alert: LedgerIncomplete
        expr: max by (instance) (flexiconnect_ledger_not_asked) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot query {{ $value }} components: its ledger is incomplete"
          action: "flexiconnect ledger names them (not_asked)"
      - alert: DeadLettersGrow
        expr: |
          sum(increase(flexi_amqp_dead_lettered_total[10m])) > 0
          or sum(increase(flexi_queue_dead_lettered_total[10m])) > 0
          or sum(increase(flexi_spool_dead_lettered_total[10m])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "messages became dead letters in the last 10 minutes"
          action: "flexiconnect dlq list shows the reasons; fix the cause, then run flexiconnect dlq replay --all"
      - alert: QueueGrows
        # One of RabbitMQ's queues is seen by several processes.
        expr: |
          max by (queue) (flexi_amqp_queue_messages{queue!~".*[.]dlq|.*[.]retry[.].*"}) > 10000
          or (
            max by (instance) (flexi_queue_depth) - sum by (instance) (flexi_destination_collected_messages)
            or max by (instance) (flexi_queue_depth)
          ) > 10000
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} messages wait in {{ $labels.queue }}{{ $labels.instance }}"
          action: "scale the listener, or the service that it calls"
      - alert: QueueHasNoConsumer
        expr: max by (queue) (flexi_amqp_queue_consumers{queue!~".*[.]dlq|.*[.]retry[.].*"}) == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.queue }} has no consumer"
          action: "check that the listener is running, and its /readyz"
      - alert: MailsUnnoted
        expr: max by (instance) (flexi_smtp_unnoted) > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} mails were sent but could not be recorded: they may be sent twice"
          action: "check that the mail service can write to PostgreSQL"

  - name: flexiconnect-flows
    rules:
      - alert: DestinationFails
        expr: max by (action, destination) (flexi_destination_failing) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "messages of {{ $labels.action }} cannot be delivered to {{ $labels.destination }}"
          action: "flexiconnect flows shows the last error"
      - alert: DestinationLags
        expr: max by (action, destination) (flexi_destination_overdue_seconds) > 900
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "a message of {{ $labels.action }} has waited {{ $value | humanizeDuration }} for {{ $labels.destination }}"
          action: "flexiconnect flows shows whether it is paused, failing or slow"
      - alert: SourceFails
        expr: max by (action, source) (flexi_source_failing) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "messages of {{ $labels.action }} cannot be read from {{ $labels.source }}"
          action: "flexiconnect flows shows the error"
      - alert: SourceLostMessages
        # The time is stored in the journal, so a restart does not end the alert.
        expr: max by (action, source) (time() - (flexi_source_last_loss_timestamp_seconds != 0) < 86400)
        labels: {severity: ticket}
        annotations:
          summary: "messages of {{ $labels.action }} were removed from {{ $labels.source }} before they were read"
          action: "flexiconnect flows shows which, and why; send them again, and raise the source's retention"
      - alert: SourceLags
        expr: max by (action, source) (flexi_source_lag_seconds) > 300
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.source }} of {{ $labels.action }} is {{ $value | humanizeDuration }} behind"
          action: "flexiconnect flows shows whether a destination holds it up"
      - alert: DeliveriesAreSlow
        expr: max by (action, destination) (min_over_time(flexi_destination_overdue_seconds[5m])) > 60
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "for 15 minutes, messages of {{ $labels.action }} have needed more than a minute to reach {{ $labels.destination }}"
          action: "flexiconnect flows shows its rate and backlog"
      - alert: SourcePaused
        expr: max by (action, source) (flexi_source_paused) > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.source }} of {{ $labels.action }} has been paused or waiting for an hour"
          action: "flexiconnect flows shows why; flexiconnect flows resume ends a pause"
      - alert: DestinationPaused
        expr: max by (action, destination) (flexi_destination_paused) > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.destination }} of {{ $labels.action }} has been paused or parked for an hour"
          action: "run flexiconnect flows resume, or see flexiconnect backlog --help"
      - alert: QuotaFills
        expr: max by (action) (flexi_quota_used_ratio) > 0.9
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.action }} uses {{ $value | humanizePercentage }} of its quota"
          action: "flexiconnect flows shows which backlog or dead letters fill it"
      - alert: QuotaFull
        expr: max by (action) (flexi_quota_full) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.action }} takes no input, because its quota or the disk is full"
          action: "repair its destination, discard dead letters, or raise queue.max_messages and queue.max_bytes"
      - alert: JournalFillsDisk
        expr: flexi_journal_disk_used_bytes / (flexi_journal_disk_used_bytes + flexi_journal_disk_free_bytes) > 0.8
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "the database of {{ $labels.instance }} has {{ $value | humanizePercentage }} of the size that its disk allows"
          action: "enlarge the disk, or lower retention_max_bytes"
      - alert: SlotRetainsWal
        expr: max by (action, source) (flexi_source_retained_bytes) > 4 * 2^30
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "PostgreSQL retains {{ $value | humanize1024 }}B of WAL for {{ $labels.source }} of {{ $labels.action }}"
          action: "flexiconnect flows shows whether the source is paused, failing or slow"

  - name: flexiconnect-spool
    rules:
      - alert: SpoolFills
        expr: max by (instance) (flexi_spool_oldest_age_seconds) > 60
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "messages have waited {{ $value | humanizeDuration }} in {{ $labels.instance }}'s spool: RabbitMQ is unavailable or refuses them"
          action: "docs/deployment/rabbitmq.md, Outages; never remove that volume"
      - alert: SpoolRefuses
        expr: sum by (instance) (increase(flexi_spool_refused_total[5m])) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} answers 503: its spool is full, missing or not writable"
          action: "free space on the volume, or restore RabbitMQ"
      - alert: SpoolOrphaned
        expr: max by (instance) (flexi_spool_orphans) > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "spools of terminated processes have not been adopted"
          action: "see the log; adoption is retried every spool.adopt_interval"

  - name: flexiconnect-processes
    rules:
      - alert: ProcessDown
        expr: up{job="flexiconnect"} == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.service }} at {{ $labels.instance }} does not answer /metrics"
          action: "401 or 403 in Prometheus' list of targets: the token differs; otherwise the process is gone"
      - alert: ServiceAbsent
        # The six services are expected only where they run as separate processes.
        expr: |
          (
            absent(up{job="flexiconnect", service="broker-service"})
            or absent(up{job="flexiconnect", service="authentication-service"})
            or absent(up{job="flexiconnect", service="logger-service"})
            or absent(up{job="flexiconnect", service="mail-service"})
            or absent(up{job="flexiconnect", service="listener-service"})
            or absent(up{job="flexiconnect", service="front-end"})
          ) and on () last_over_time(up{job="flexiconnect", service=~"(authentication|logger|mail|listener)-service|front-end"}[1d])
          or label_replace(absent(up{job="flexiconnect"}), "service", "FlexiConnect", "", "")
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "no process of {{ $labels.service }} is running"
          action: "check that it is deployed and that its name resolves"
      - alert: NotReady
        expr: min by (service, instance) (flexi_ready) == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.service }} at {{ $labels.instance }} is not ready"
          action: "its /readyz names the component and the reason"
      - alert: MemoryHigh
        expr: process_resident_memory_bytes / flexi_process_memory_limit_bytes > 0.9
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its memory"
          action: "raise the limit, or spread the flows over more processes"
      - alert: CpuSaturated
        expr: rate(process_cpu_seconds_total[5m]) / flexi_process_cpu_limit_cores > 0.9
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its CPU"
          action: "flexi_flow_cpu_seconds_total shows which stage is busy"
      - alert: DiskRefuses
        expr: sum by (instance) (increase(flexi_database_failed_commits_total[5m])) > 0
        labels: {severity: page}
        annotations:
          summary: "the disk of {{ $labels.instance }} refuses writes"
          action: "free space on the volume of its data folder"
      - alert: MongoRefuses
        expr: sum by (instance) (rate(flexi_mongodb_failed_batches_total[5m])) > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "MongoDB does not acknowledge the writes of {{ $labels.instance }}"
          action: "check MongoDB, and the logger's /readyz"
      - alert: PostgresUnreachable
        expr: sum by (instance) (rate(flexi_postgres_connect_failures_total[5m])) > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} can't connect to PostgreSQL"
          action: "check PostgreSQL, and the process's /readyz"

  - name: flexiconnect-callers
    rules:
      - record: flexi:request_duration_seconds:p99
        expr: histogram_quantile(0.99, sum by (action, le) (rate(flexi_request_duration_seconds_bucket[5m])))
      - record: flexi:http_errors:ratio
        expr: sum(rate(flexi_http_requests_total{status="5xx"}[5m])) / sum(rate(flexi_http_requests_total[5m]))
      - alert: SlowRequests
        # A log-in is slow on purpose: a password's hash takes its time.
        expr: flexi:request_duration_seconds:p99{action!="auth"} > 1 or flexi:request_duration_seconds:p99{action="auth"} > 3
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "1 in 100 requests for {{ $labels.action }} takes more than {{ $value | humanizeDuration }}"
          action: "flexiconnect status shows rates, transports and addresses"
      - alert: CallersFail
        expr: flexi:http_errors:ratio > 0.01
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $value | humanizePercentage }} of all HTTP responses are 5xx"
          action: "flexiconnect status shows which transport and service fail"
      - alert: WayFails
        expr: sum by (action, way) (rate(flexi_way_errors_total[5m])) / sum by (action, way) (rate(flexi_way_duration_seconds_count[5m])) > 0.1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.action }} over {{ $labels.way }} fails for {{ $value | humanizePercentage }} of the calls"
          action: "requests may be falling back to another transport; flexiconnect status shows the ejected addresses"
      - alert: LoginsAreGuessed
        expr: sum(increase(flexi_lockout_delays_total[10m])) > 50
        labels: {severity: ticket}
        annotations:
          summary: "repeated failed logins were throttled {{ $value }} times in 10 minutes"
          action: "the authentication service's log names accounts and addresses"
      - alert: RequestsRefused
        # An action's series starts at its first refusal, which increase() would miss. "(other)" is mostly scanners.
        expr: >
          sum by (action) (
            (flexi_access_refused_total{action!="(other)"} unless last_over_time(flexi_access_refused_total[1d] offset 15m))
            or increase(flexi_access_refused_total{action!="(other)"}[15m])
          ) > 0
        labels: {severity: ticket}
        annotations:
          summary: "calls or webhooks for {{ $labels.action }} were refused in the last 15 minutes"
          action: "flexiconnect status shows the last reason; check the caller's key or the hook's secret"
