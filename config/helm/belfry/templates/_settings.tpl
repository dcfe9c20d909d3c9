{{/*
Turns {section: {key: value}} into {plain: {"section.key": "value"}, secret: {"BELFRY_SECTION__KEY": "value"}}.
A setting is secret because of its name, or because it has a URL with credentials or a query.
*/}}
{{- define "belfry.settings" -}}
{{- $settings := dict "plain" dict "secret" dict }}
{{- range $section, $keys := . }}
{{- range $key, $value := $keys }}
{{- $name := printf "%s.%s" $section $key }}
{{- $text := ternary $value (toJson $value) (kindIs "string" $value) }}
{{- $isSecret := regexMatch "(password|secret|smtp_.*token|to_key|shared_key|heartbeat_url)$" $name }}
{{- if or $isSecret (regexMatch "://.*[@?]|:[^/ ]*@" $text) }}
{{- $_ := set $settings.secret (printf "BELFRY_%s" ($name | replace "." "__" | upper)) $text }}
{{- else }}
{{- $_ := set $settings.plain $name $text }}
{{- end }}
{{- end }}
{{- end }}
{{- toJson $settings }}
{{- end }}

{{- define "belfry.setFlags" -}}
{{- range $key, $value := (include "belfry.settings" . | fromJson).plain }}
- {{ printf "--set=%s=%s" $key $value | quote }}
{{- end }}
{{- end }}

{{/* Takes (list $ COMPONENT). A container's environment. Secret settings and extraEnv replace the chart's variables. */}}
{{- define "belfry.env" -}}
{{- $root := first . }}
{{- $own := get $root.Values (last .) }}
{{- $variables := include (printf "belfry.%sEnv" (last .)) $root | fromYamlArray }}
{{- $secret := printf "%s-%s-config" (include "belfry.name" $root) (last .) }}
{{- range $name, $_ := (include "belfry.settings" $own.config | fromJson).secret }}
{{- $variables = append $variables (dict "name" $name "valueFrom" (dict "secretKeyRef" (dict "name" $secret "key" $name))) }}
{{- end }}
{{- $names := list }}
{{- $byName := dict }}
{{- range concat $variables ($own.extraEnv | default list) }}
{{- $variable := deepCopy . }}
{{- if not (or (kindIs "invalid" .value) (kindIs "string" .value)) }}
{{- $_ := set $variable "value" (toJson .value) }}
{{- end }}
{{- /* A variable can refer only to earlier ones, and the chart's own refer to POD_NAME. */}}
{{- $names = append (ternary $names (without $names .name) (eq .name "POD_NAME")) .name }}
{{- $_ := set $byName .name $variable }}
{{- end -}}
env:
{{- range uniq $names }}
  - {{ toJson (get $byName .) }}
{{- end }}
{{- with $own.extraEnvFrom }}
envFrom: {{ toJson . }}
{{- end }}
{{- end }}
