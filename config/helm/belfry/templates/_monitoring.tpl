{{/* "kube-prometheus" or "legacy". Saved queries select the installed labels, so only a new release gets the former.
     `helm template` cannot look anything up, and so cannot tell an installation from an upgrade. */}}
{{- define "belfry.jobLabels" -}}
{{- if .Values.scrape.jobLabels }}
{{- .Values.scrape.jobLabels }}
{{- else }}
{{- with lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-scrape" (include "belfry.name" .)) }}
{{- dig "metadata" "annotations" "belfry.internal/job-labels" "legacy" . }}
{{- else }}
{{- /* Any list, even an empty one, shows that lookups work. */}}
{{- ternary "legacy" "kube-prometheus" (empty (lookup "v1" "ServiceAccount" .Release.Namespace "")) }}
{{- end }}
{{- end }}
{{- end }}

{{/* "true" or empty. Stock rules would report the legacy jobs as missing. */}}
{{- define "belfry.readsRules" -}}
{{- $default := and .Values.scrape.monitors (ne (include "belfry.jobLabels" .) "legacy") }}
{{- if ternary $default .Values.scrape.rules (kindIs "invalid" .Values.scrape.rules) }}true{{ end }}
{{- end }}

{{/* "true" or empty. A legacy release may have its own job in extraJobs. */}}
{{- define "belfry.scrapesApiServer" -}}
{{- $default := ne (include "belfry.jobLabels" .) "legacy" }}
{{- if ternary $default .Values.scrape.apiServer (kindIs "invalid" .Values.scrape.apiServer) }}true{{ end }}
{{- end }}

{{/* A regular expression for node-exporter's copies of the agents' metrics. Empty unless every node has an agent. */}}
{{- define "belfry.duplicateNodeMetrics" -}}
{{- $agent := .Values.agent }}
{{- $selector := omit ($agent.nodeSelector | default dict) "kubernetes.io/os" }}
{{- $isEverywhere := and $agent.enabled (empty $selector) (has (dict "operator" "Exists") ($agent.tolerations | default list)) }}
{{- $host := ($agent.config).host | default dict }}
{{- $hasSameJob := and (ne (include "belfry.jobLabels" .) "legacy") (eq ($host.job | default "node-exporter") "node-exporter") }}
{{- if and $isEverywhere $hasSameJob (ne (toString $host.enabled) "false") -}}
node-exporter/node_({{ join "|" (list
  "(boot_time|time)_seconds|(context_switches|forks|intr)_total|load[0-9]+|entropy_available_bits|(uname|os)_info"
  "cpu_(guest_)?seconds_total|memory_[A-Z].*|(filefd|netstat|procs|sockstat)_.*|vmstat_(oom_kill|pgpg|pswp|pg.*fault).*"
  "disk_(read|writ|io_|discard|flush).*|filesystem_(device_error|readonly|(size|free|avail)_bytes|files|files_free)"
  "network_((receive|transmit)_.*_total|up|info|mtu_bytes|carrier|speed_bytes)|nf_conntrack_entries(_limit)?"
  "pressure_(cpu|io|memory)_.*|processes_(pids|threads|state)|timex_((offset|estimated_error|maxerror)_seconds|sync_status)"
  "md_(state|disks|disks_required|blocks|blocks_synced)|zfs_zpool_state|thermal_zone_temp|power_supply_(capacity|online|info)"
) }})
{{- end }}
{{- end }}

{{- define "belfry.monitoringEnv" -}}
{{- $scrape := .Values.scrape -}}
- {name: BELFRY_SCRAPE__CONFIG_FILE, value: /etc/belfry/scrape/prometheus.yml}
- {name: BELFRY_SCRAPE__INTERVAL, value: {{ $scrape.interval | quote }}}
{{- range $key, $value := dict
  "KUBERNETES_STATE" $scrape.objectState
  "KUBERNETES_EVENTS" $scrape.events
  "KUBERNETES_MONITORS" $scrape.monitors
  "KUBERNETES_RULES" (include "belfry.readsRules" .)
  "MONITOR_FILE_NAMESPACES" (join "," $scrape.monitorFileNamespaces)
  "MONITOR_DROP_METRICS" (and $scrape.monitors (include "belfry.duplicateNodeMetrics" .))
  "DASHBOARD_NAMESPACES" (join "," .Values.dashboardNamespaces) }}
{{- if $value }}
- {name: BELFRY_SCRAPE__{{ $key }}, value: {{ quote $value }}}
{{- end }}
{{- end }}
{{- end }}
