{{- $name := include "belfry.name" . }}
{{- $labels := include "belfry.labels" (list . "server") }}
{{- if not (has (int .Values.replicas) (ternary (append (untilStep 3 65 1) 1) (list 1 3 5) (not (empty .Values.shards.enabled)))) }}
{{- fail "replicas must be 1, 3 or 5, or from 3 to 64 with shards.enabled" }}
{{- end }}
{{- include "belfry.checkShardChange" . }}
{{- if not .Values.operator.enabled }}
{{- if lt (int .Values.replicas) (lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "replicas" 0 | int) }}
{{- fail "scaling down would leave voters without a pod: it needs operator.enabled" }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-nodes
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template: {{- include "belfry.serverPod" . | nindent 4 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- if kindIs "string" .Values.storage.storageClassName }}
        storageClassName: {{ .Values.storage.storageClassName | quote }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size | quote }}}
{{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- $labels | nindent 4 }}
  ports:
    - {name: http, port: 2353, targetPort: http}
    - {name: otlp-grpc, port: 4317, targetPort: otlp-grpc}
    - {name: otlp-http, port: 4318, targetPort: otlp-http}
    - {name: kafka, port: 9092, targetPort: kafka}
---
# The servers need each other's addresses before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  labels: {{- $labels | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- $labels | nindent 4 }}
  ports:
    - {name: http, port: 2353, targetPort: http}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- $labels | nindent 6 }}
{{- if not .Values.existingSecret }}
{{- $previous := lookup "v1" "Secret" .Release.Namespace $name }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
  annotations:
    # Like the volumes, it outlives the release.
    helm.sh/resource-policy: keep
data:
  {{- range $entry := list "cluster-secret" "admin-key" "agent-key" }}
  {{ $entry }}: {{ dig "data" $entry (randAlphaNum 48 | b64enc) $previous }}
  {{- end }}
{{- end }}
