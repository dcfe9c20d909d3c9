{{- if and .Values.agent.enabled (not .Values.operator.enabled) }}
{{- $labels := include "belfry.labels" (list . "agent") }}
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ include "belfry.name" . }}-agent
  labels: {{- $labels | nindent 4 }}
spec:
  minReadySeconds: 10
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template: {{- include "belfry.agentPod" . | nindent 4 }}
{{- end }}
