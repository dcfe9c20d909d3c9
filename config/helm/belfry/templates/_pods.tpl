{{/* Takes (list $ COMPONENT). Leaves the pod's spec open. */}}
{{- define "belfry.podStart" -}}
{{- $root := first . }}
{{- $own := get $root.Values (last .) -}}
metadata:
  labels: {{- include "belfry.labels" . | nindent 4 }}
  {{- $annotations := deepCopy ($own.podAnnotations | default dict) }}
  {{- with (include "belfry.settings" $own.config | fromJson).secret }}
  {{- /* Restarts the pods after a change. */}}
  {{- $_ := set $annotations "checksum/config" (toJson . | sha256sum | trunc 8) }}
  {{- end }}
  {{- with $annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  serviceAccountName: {{ include "belfry.name" $root }}-{{ last . }}
  enableServiceLinks: false
  {{- with $root.Values.image.pullSecrets }}
  imagePullSecrets: {{ toJson . }}
  {{- end }}
  {{- range $field := list "nodeSelector" "tolerations" "priorityClassName" }}
  {{- with get $own $field }}
  {{ $field }}: {{ toJson . }}
  {{- end }}
  {{- end }}
{{- end }}

{{- define "belfry.unprivilegedPod" -}}
runAsNonRoot: true
runAsUser: 65532
runAsGroup: 65532
fsGroup: 65532
fsGroupChangePolicy: OnRootMismatch
seccompProfile: {type: RuntimeDefault}
{{- end }}

{{- define "belfry.unprivilegedContainer" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: {drop: [ALL]}
{{- end }}

{{/* Takes (list $ ENTRY): one key and the CA certificate, without the other secrets. */}}
{{- define "belfry.clientVolume" -}}
name: secrets
projected:
  defaultMode: 0440
  sources:
    - secret: {name: {{ include "belfry.secret" (first .) }}, items: [{key: {{ last . }}, path: {{ last . }}}]}
    {{- with (first .).Values.tlsSecret }}
    - secret: {name: {{ . }}, items: [{key: ca.crt, path: ca.crt}]}
    {{- end }}
{{- end }}

{{- define "belfry.serverEnv" -}}
{{- $name := include "belfry.name" . }}
{{- $host := include "belfry.host" . }}
{{- $hosts := list $name (printf "%s.%s" $name .Release.Namespace) $host (printf "%s.cluster.local" $host) }}
{{- $hosts = append $hosts (printf "$(POD_NAME).%s" (include "belfry.nodesDomain" .)) }}
{{- $ingressHosts := include "belfry.ingressHosts" . | fromJsonArray }}
- {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
- {name: BELFRY_CLUSTER__ADDRESS, value: "$(POD_NAME).{{ include "belfry.nodesDomain" . }}:2353"}
- {name: BELFRY_HTTP__HOSTS, value: {{ concat $hosts .Values.hosts $ingressHosts | join "," | quote }}}
- {name: BELFRY_SERVER__DEFAULT_ALIASES, value: "0.0.0.0:4317,0.0.0.0:4318"}
- {name: BELFRY_KAFKA__LISTEN, value: "0.0.0.0:9092"}
- {name: BELFRY_AUTH__ADMIN_KEY_FILE, value: /etc/belfry/secrets/admin-key}
- {name: BELFRY_AUTH__INGEST_KEY_FILE, value: /etc/belfry/secrets/agent-key}
{{- /* Sidecars and `kubectl port-forward` connect through loopback. */}}
- {name: BELFRY_AUTH__LOOPBACK_READS, value: "false"}
- {name: BELFRY_AUTH__LOOPBACK_INGESTS, value: "false"}
- {name: BELFRY_HOST__ENABLED, value: "false"}
{{ include "belfry.monitoringEnv" . }}
{{- with $ingressHosts }}
- {name: BELFRY_SERVER__PUBLIC_URL, value: "{{ ternary "http" "https" (empty $.Values.ingress.tls) }}://{{ first . }}"}
{{- end }}
{{- if .Values.apply }}
- {name: BELFRY_SERVER__RESOURCES_DIR, value: /etc/belfry/resources}
{{- end }}
{{- if .Values.shards.enabled }}
{{- include "belfry.shardEnv" .Values.shards | nindent 0 }}
{{- end }}
{{- end }}

{{- define "belfry.serverPod" -}}
{{- $name := include "belfry.name" . }}
{{- $scheme := ternary "HTTP" "HTTPS" (empty .Values.tlsSecret) }}
{{- $secrets := dict "tls" .Values.tlsSecret "resources" (and .Values.apply (printf "%s-resources" $name)) }}
{{- if .Values.shards.enabled }}
{{- $secrets = merge $secrets (dict "s3" .Values.shards.s3Secret "kafka" .Values.shards.kafkaSecret) }}
{{- end }}
{{- include "belfry.podStart" (list . "server") }}
  terminationGracePeriodSeconds: {{ ternary 60 120 (empty .Values.shards.enabled) }}
  securityContext: {{- include "belfry.unprivilegedPod" . | nindent 4 }}
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels: {{- include "belfry.labels" (list . "server") | nindent 14 }}
  containers:
    - name: belfry
      image: {{ include "belfry.image" . | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      args:
        - serve
        - --data=/var/lib/belfry/data
        - --listen=0.0.0.0:2353
        - --cluster-secret-file=/etc/belfry/secrets/cluster-secret
        {{- if .Values.tlsSecret }}
        - --tls-certificate=/etc/belfry/tls/tls.crt
        - --tls-key=/etc/belfry/tls/tls.key
        {{- end }}
        {{- if not .Values.operator.enabled }}
        {{- $seeds := list }}
        {{- range $ordinal := until (int (min .Values.replicas 3)) }}
        {{- $seeds = append $seeds (printf "%s-%d.%s:2353" $name $ordinal (include "belfry.nodesDomain" $)) }}
        {{- end }}
        - --join={{ join "," $seeds }}
        {{- include "belfry.setFlags" .Values.server.config | indent 8 }}
        {{- end }}
      {{- include "belfry.env" (list . "server") | nindent 6 }}
      ports:
        - {name: http, containerPort: 2353}
        - {name: otlp-grpc, containerPort: 4317}
        - {name: otlp-http, containerPort: 4318}
        - {name: kafka, containerPort: 9092}
      {{- /* A joining server responds only after it has copied the stores. */}}
      startupProbe:
        httpGet: {path: /-/healthy, port: http, scheme: {{ $scheme }}}
        periodSeconds: 5
        failureThreshold: 17280
      livenessProbe:
        httpGet: {path: /-/healthy, port: http, scheme: {{ $scheme }}}
        timeoutSeconds: 5
        failureThreshold: 6
      {{- /* A single server with a full disk must stay reachable for queries. */}}
      readinessProbe:
        httpGet: {path: {{ ternary "/-/ready" "/-/writable" (eq (int .Values.replicas) 1) }}, port: http, scheme: {{ $scheme }}}
        periodSeconds: 2
        timeoutSeconds: 2
      resources: {{ toJson .Values.server.resources }}
      securityContext: {{- include "belfry.unprivilegedContainer" . | nindent 8 }}
      volumeMounts:
        - {name: data, mountPath: /var/lib/belfry}
        - {name: secrets, mountPath: /etc/belfry/secrets, readOnly: true}
        - {name: scrape, mountPath: /etc/belfry/scrape, readOnly: true}
        {{- range $volume, $secret := $secrets }}
        {{- if $secret }}
        - {name: {{ $volume }}, mountPath: /etc/belfry/{{ $volume }}, readOnly: true}
        {{- end }}
        {{- end }}
        {{- range .Values.server.extraVolumeMounts }}
        - {{ toJson . }}
        {{- end }}
  volumes:
    - {name: secrets, secret: {secretName: {{ include "belfry.secret" . }}, defaultMode: 0440}}
    - {name: scrape, configMap: {name: {{ $name }}-scrape}}
    {{- range $volume, $secret := $secrets }}
    {{- if $secret }}
    - {name: {{ $volume }}, secret: {secretName: {{ $secret | quote }}, defaultMode: 0440}}
    {{- end }}
    {{- end }}
    {{- range .Values.server.extraVolumes }}
    - {{ toJson . }}
    {{- end }}
{{- end }}

{{- define "belfry.agentEnv" -}}
- {name: BELFRY_HOST__KUBERNETES_NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
- {name: BELFRY_HOST__INSTANCE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
- {name: BELFRY_HOST__ROOT, value: /host}
- {name: BELFRY_AUTH__LOOPBACK_READS, value: "false"}
- {name: BELFRY_AUTH__LOOPBACK_INGESTS, value: "false"}
- {name: BELFRY_FILES__PATHS, value: {{ ternary "/var/log/pods/*/*/*.log" "" .Values.agent.podLogs | quote }}}
{{- if ne (include "belfry.jobLabels" .) "legacy" }}
- {name: BELFRY_HOST__JOB, value: node-exporter}
{{- end }}
{{- end }}

{{- define "belfry.agentPod" -}}
{{- $capture := .Values.capture }}
{{- include "belfry.podStart" (list . "agent") }}
  {{- if $capture.enabled }}
  hostPID: true
  {{- end }}
  {{- /* Pod logs and host directories belong to root. */}}
  securityContext:
    runAsUser: 0
    runAsGroup: 0
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: belfry
      image: {{ include "belfry.image" . | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      args:
        - agent
        - --to={{ ternary "http" "https" (empty .Values.tlsSecret) }}://{{ include "belfry.host" . }}:2353
        - --data=/var/lib/belfry/data
        {{- /* The agent can read its node's files, so it accepts no connections from other pods. */}}
        - --listen=127.0.0.1:2353
        - --set=forward.to_key_file=/etc/belfry/secrets/agent-key
        {{- if .Values.tlsSecret }}
        - --ca-file=/etc/belfry/secrets/ca.crt
        {{- end }}
        {{- if $capture.enabled }}
        - --set=capture.enabled=true
        {{- with $capture.detail }}
        - --set=capture.detail={{ . }}
        {{- end }}
        {{- with $capture.tlsProcesses }}
        - {{ printf "--set=capture.tls_processes=%s" (toJson .) | quote }}
        {{- end }}
        {{- end }}
        {{- include "belfry.setFlags" .Values.agent.config | indent 8 }}
      {{- include "belfry.env" (list . "agent") | nindent 6 }}
      resources: {{ toJson .Values.agent.resources }}
      securityContext:
        {{- if $capture.enabled }}
        allowPrivilegeEscalation: {{ not (empty $capture.tlsProcesses) }}
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
          add: [BPF, PERFMON, SYS_PTRACE, DAC_READ_SEARCH, SYSLOG{{ if $capture.tlsProcesses }}, SYS_ADMIN, LEASE{{ end }}]
        {{- else }}
        {{- include "belfry.unprivilegedContainer" . | nindent 8 }}
        {{- end }}
      volumeMounts:
        - {name: data, mountPath: /var/lib/belfry}
        - {name: secrets, mountPath: /etc/belfry/secrets, readOnly: true}
        - {name: host, mountPath: /host, readOnly: true, mountPropagation: HostToContainer}
        {{- if .Values.agent.podLogs }}
        - {name: pod-logs, mountPath: /var/log/pods, readOnly: true}
        {{- end }}
        {{- if $capture.enabled }}
        - {name: sys, mountPath: /sys, readOnly: true}
        {{- end }}
        {{- range .Values.agent.extraVolumeMounts }}
        - {{ toJson . }}
        {{- end }}
  volumes:
    - name: data
      hostPath:
        path: {{ .Values.agent.dataPath | default (printf "/var/lib/belfry-agent/%s/%s" .Release.Namespace (include "belfry.name" .)) }}
        type: DirectoryOrCreate
    - {{- include "belfry.clientVolume" (list . "agent-key") | nindent 6 }}
    - {name: host, hostPath: {path: /}}
    {{- if .Values.agent.podLogs }}
    - {name: pod-logs, hostPath: {path: /var/log/pods}}
    {{- end }}
    {{- if $capture.enabled }}
    - {name: sys, hostPath: {path: /sys}}
    {{- end }}
    {{- range .Values.agent.extraVolumes }}
    - {{ toJson . }}
    {{- end }}
{{- end }}
