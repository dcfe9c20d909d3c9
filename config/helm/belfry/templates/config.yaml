{{- $name := include "belfry.name" . }}
{{- range $component := list "server" "agent" }}
{{- with (include "belfry.settings" (get $.Values $component).config | fromJson).secret }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-{{ $component }}-config
  labels: {{- include "belfry.labels" (list $ $component) | nindent 4 }}
data:
  {{- range $variable, $value := . }}
  {{ $variable }}: {{ b64enc $value | quote }}
  {{- end }}
{{- end }}
{{- end }}
{{- with .Values.apply }}
---
# A Secret, because a receiver's address can be a credential.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-resources
  labels: {{- include "belfry.labels" (list $ "server") | nindent 4 }}
data:
  values.yaml: {{ toPrettyJson . | b64enc }}
{{- end }}
{{- range .Values.extraObjects }}
---
{{ toYaml . }}
{{- end }}
