{{- $scrape := .Values.scrape }}
{{- $jobLabels := include "belfry.jobLabels" . }}
{{- $isStock := ne $jobLabels "legacy" }}
{{- $hasStateJob := and $isStock $scrape.objectState }}
{{- $account := "/var/run/secrets/kubernetes.io/serviceaccount" }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "belfry.name" . }}-scrape
  labels: {{- include "belfry.labels" (list . "server") | nindent 4 }}
  annotations: {belfry.internal/job-labels: {{ $jobLabels }}}
data:
  prometheus.yml: |
    global:
      scrape_interval: {{ $scrape.interval }}
    scrape_configs:
      {{- if $scrape.annotatedPods }}
      {{- /* kube-state-metrics describes other pods. With its own labels, it replaces Belfry's object state. */}}
      {{- range $isState := ternary (list false true) (list false) (not (empty $hasStateJob)) }}
      - job_name: {{ ternary "belfry/kube-state-metrics" "pods" $isState }}
        honor_labels: {{ $isState }}
        kubernetes_sd_configs: [{role: pod{{ if $isState }}, selectors: [{role: pod, label: app.kubernetes.io/name=kube-state-metrics}]{{ end }}}]
        relabel_configs:
          - {source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_scrape], regex: "true", action: keep}
          - {source_labels: [__meta_kubernetes_pod_phase], regex: Pending|Succeeded|Failed, action: drop}
          - {source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_scheme], regex: (https?), target_label: __scheme__}
          - {source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_path], regex: (.+), target_label: __metrics_path__}
          - source_labels: [__address__, __meta_kubernetes_pod_annotation_prometheus_io_port]
            regex: '(\[.+\]|[^:]+)(?::\d+)?;(\d+)'
            replacement: $1:$2
            target_label: __address__
          {{- if $isState }}
          - {target_label: job, replacement: kube-state-metrics}
          {{- else }}
          {{- if $hasStateJob }}
          - {source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_name], regex: kube-state-metrics, action: drop}
          {{- end }}
          - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
          - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
          {{- end }}
          {{- if $isStock }}
          - {target_label: __fallback__, replacement: "true"}
          {{- end }}
      {{- end }}
      {{- end }}
      {{- if $scrape.kubelet }}
      {{- range $job, $path := dict "kubelet" "/metrics" "cadvisor" "/metrics/cadvisor" }}
      - job_name: {{ $job }}
        kubernetes_sd_configs: [{role: node}]
        scheme: https
        metrics_path: {{ $path }}
        authorization: {credentials_file: {{ $account }}/token}
        tls_config:
          ca_file: {{ $account }}/ca.crt
          insecure_skip_verify: {{ $scrape.kubeletInsecureSkipVerify }}
        {{- /* cAdvisor sets timestamps, so the series of a restarted container would otherwise last five more minutes. */}}
        track_timestamps_staleness: true
        {{- if $isStock }}
        honor_labels: true
        relabel_configs:
          - {target_label: __fallback__, replacement: "true"}
          - {target_label: job, replacement: kubelet}
          - {source_labels: [__metrics_path__], target_label: metrics_path}
          - {source_labels: [__meta_kubernetes_node_name], target_label: node}
        {{- end }}
      {{- end }}
      {{- end }}
      {{- if include "belfry.scrapesApiServer" . }}
      {{- /* The name must differ from those in extraJobs. */}}
      - job_name: belfry/apiserver
        kubernetes_sd_configs:
          - role: endpointslice
            namespaces: {names: [default]}
            selectors: [{role: endpointslice, label: kubernetes.io/service-name=kubernetes}]
        scheme: https
        authorization: {credentials_file: {{ $account }}/token}
        tls_config: {ca_file: {{ $account }}/ca.crt, server_name: kubernetes.default.svc}
        relabel_configs:
          - {target_label: __fallback__, replacement: "true"}
          - {target_label: job, replacement: apiserver}
        {{- /* Most of the API server's series are in these histograms, which no stock rule or dashboard reads. */}}
        metric_relabel_configs:
          - source_labels: [__name__]
            regex: (apiserver_(request_(duration|slo|body|filter)|response|watch|admission|flowcontrol)|etcd_request)_.*bucket
            action: drop
      {{- end }}
      {{- range $scrape.extraJobs }}
      - {{ toJson . }}
      {{- end }}
