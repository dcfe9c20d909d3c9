{{/* The [shards] section as environment variables. */}}
{{- define "belfry.shardEnv" -}}
{{- range $value := list "brokers" "bucket" }}
{{- if not (get $ $value) }}
{{- fail (printf "shards.enabled requires shards.%s" $value) }}
{{- end }}
{{- end -}}
- {name: BELFRY_SHARDS__BROKERS, value: {{ join "," .brokers | quote }}}
- {name: BELFRY_SHARDS__BUCKET, value: {{ .bucket | quote }}}
{{- if lt (int .count) 1 }}
{{- fail "shards.count must be at least 1" }}
{{- end }}
- {name: BELFRY_SHARDS__COUNT, value: {{ .count | quote }}}
- {name: BELFRY_SHARDS__ENDPOINT, value: {{ .endpoint | quote }}}
- {name: BELFRY_SHARDS__REGION, value: {{ .region | quote }}}
{{- if .s3Secret }}
- {name: BELFRY_SHARDS__CREDENTIALS_FILE, value: /etc/belfry/s3/credentials}
{{- end }}
{{- if .kafkaSecret }}
- {name: BELFRY_SHARDS__PROPERTIES, value: /etc/belfry/kafka/kafka.properties}
{{- end }}
{{- end }}

{{/* A rolling update would run sharded and unsharded servers side by side, each with different data. */}}
{{- define "belfry.checkShardChange" -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "belfry.name" .) }}
{{- $installed := "" }}
{{- range (first .spec.template.spec.containers).env }}
{{- if eq .name "BELFRY_SHARDS__COUNT" }}
{{- $installed = .value }}
{{- end }}
{{- end }}
{{- if eq (empty $installed) $.Values.shards.enabled }}
{{- fail "changing shards.enabled requires stopping all servers: uninstall the release, which keeps its volumes, and install it again" }}
{{- else if and $installed (ne $installed (toString $.Values.shards.count)) }}
{{- fail (printf "shards.count cannot be changed from %s" $installed) }}
{{- end }}
{{- end }}
{{- end }}
