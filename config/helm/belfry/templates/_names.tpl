{{/* Short enough for the StatefulSet's revision label and for every suffix. */}}
{{- define "belfry.name" -}}
{{ ternary .Release.Name (printf "%s-belfry" .Release.Name) (contains "belfry" .Release.Name) | trunc 50 | trimSuffix "-" }}
{{- end }}

{{- define "belfry.host" -}}
{{ include "belfry.name" . }}.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "belfry.nodesDomain" -}}
{{ include "belfry.name" . }}-nodes.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "belfry.secret" -}}
{{ .Values.existingSecret | default (include "belfry.name" .) }}
{{- end }}

{{- define "belfry.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion | toString }}
{{- end }}

{{/* Takes (list $ COMPONENT). The operator uses the same labels. */}}
{{- define "belfry.labels" -}}
app.kubernetes.io/name: belfry
app.kubernetes.io/instance: {{ include "belfry.name" (first .) }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{/* A JSON array, which is empty without an Ingress. */}}
{{- define "belfry.ingressHosts" -}}
{{- $hosts := list }}
{{- if (.Values.ingress).enabled }}
{{- range .Values.ingress.hosts }}
{{- $hosts = append $hosts (lower (ternary . (dict "host" .) (kindIs "map" .)).host) }}
{{- else }}
{{- fail "ingress.enabled requires ingress.hosts" }}
{{- end }}
{{- end }}
{{- toJson $hosts }}
{{- end }}
