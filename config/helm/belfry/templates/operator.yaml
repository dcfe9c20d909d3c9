{{- if .Values.operator.enabled }}
{{- $name := include "belfry.name" . }}
{{- $labels := include "belfry.labels" (list . "operator") }}
apiVersion: belfry.internal/v1alpha1
kind: BelfryCluster
metadata:
  name: {{ $name }}
spec:
  image: {{ include "belfry.image" . | quote }}
  replicas: {{ .Values.replicas }}
  storage:
    size: {{ .Values.storage.size | quote }}
    {{- if kindIs "string" .Values.storage.storageClassName }}
    storageClassName: {{ .Values.storage.storageClassName | quote }}
    {{- end }}
  {{- with (include "belfry.settings" .Values.server.config | fromJson).plain }}
  config: {{ toJson . }}
  {{- end }}
  server: {{- include "belfry.serverPod" . | nindent 4 }}
  {{- if .Values.agent.enabled }}
  agent: {{- include "belfry.agentPod" . | nindent 4 }}
  {{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-operator
  labels: {{- $labels | nindent 4 }}
spec:
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template: {{- include "belfry.podStart" (list . "operator") | nindent 4 }}
      securityContext: {{- include "belfry.unprivilegedPod" . | nindent 8 }}
      containers:
        - name: belfry
          image: {{ include "belfry.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - operator
            - {{ $name }}
            - --key-file=/etc/belfry/secrets/admin-key
            {{- if .Values.tlsSecret }}
            - --ca-file=/etc/belfry/secrets/ca.crt
            {{- end }}
          resources: {{ toJson .Values.operator.resources }}
          securityContext: {{- include "belfry.unprivilegedContainer" . | nindent 12 }}
          volumeMounts:
            - {name: secrets, mountPath: /etc/belfry/secrets, readOnly: true}
      volumes:
        - {{- include "belfry.clientVolume" (list . "admin-key") | nindent 10 }}
{{- end }}
