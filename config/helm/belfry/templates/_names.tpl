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

{{/* Turns {section: {key: value}} into {"section.key": "value"}. */}}
{{- define "belfry.settings" -}}
{{- $settings := dict }}
{{- range $section, $keys := . }}
{{- range $key, $value := $keys }}
{{- $_ := set $settings (printf "%s.%s" $section $key) (ternary $value (toJson $value) (kindIs "string" $value)) }}
{{- end }}
{{- end }}
{{- toJson $settings }}
{{- end }}

{{- define "belfry.setFlags" -}}
{{- range $key, $value := include "belfry.settings" . | fromJson }}
- {{ printf "--set=%s=%s" $key $value | quote }}
{{- end }}
{{- end }}
