{{- $scrape := .Values.scrape }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "belfry.name" . }}-scrape
  labels: {{- include "belfry.labels" (list . "server") | nindent 4 }}
data:
  prometheus.yml: |
    global:
      scrape_interval: {{ $scrape.interval }}
    scrape_configs:
      {{- if $scrape.annotatedPods }}
      - job_name: pods
        kubernetes_sd_configs: [{role: pod}]
        relabel_configs:
          - {source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_scrape], regex: "true", action: keep}
          - {source_labels: [__meta_kubernetes_pod_phase], regex: Pending|Succeeded|Failed, action: drop}
          - {source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_scheme], regex: (https?), target_label: __scheme__}
          - {source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_path], regex: (.+), target_label: __metrics_path__}
          - source_labels: [__address__, __meta_kubernetes_pod_annotation_prometheus_io_port]
            regex: '(\[.+\]|[^:]+)(?::\d+)?;(\d+)'
            replacement: $1:$2
            target_label: __address__
          - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
          - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
      {{- end }}
      {{- if $scrape.kubelet }}
      {{- range $job, $path := dict "kubelet" "/metrics" "cadvisor" "/metrics/cadvisor" }}
      - job_name: {{ $job }}
        kubernetes_sd_configs: [{role: node}]
        scheme: https
        metrics_path: {{ $path }}
        authorization: {credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token}
        tls_config:
          ca_file: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
          insecure_skip_verify: {{ $scrape.kubeletInsecureSkipVerify }}
      {{- end }}
      {{- end }}
      {{- range $scrape.extraJobs }}
      - {{ toJson . }}
      {{- end }}
