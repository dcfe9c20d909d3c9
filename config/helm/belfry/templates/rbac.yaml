{{- /* Takes (list $ COMPONENT NAMESPACE RULES). Without a namespace, the rules apply to the whole cluster. */}}
{{- define "belfry.grant" }}
{{- $root := first . }}
{{- $namespace := index . 2 }}
{{- $account := printf "%s-%s" (include "belfry.name" $root) (index . 1) }}
{{- $kind := ternary "ClusterRole" "Role" (empty $namespace) }}
{{- $name := printf "%s:%s" $root.Release.Namespace $account }}
{{- $metadata := merge (dict "name" $name) (ternary dict (dict "namespace" $namespace) (empty $namespace)) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata: {{ toJson $metadata }}
rules: {{- last . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata: {{ toJson $metadata }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{ $kind }}, name: {{ $name | quote }}}
subjects:
  - {kind: ServiceAccount, name: {{ $account }}, namespace: {{ $root.Release.Namespace | quote }}}
{{- end }}

{{- define "belfry.serverRules" -}}
- {apiGroups: [""], resources: [nodes, namespaces, pods, services, endpoints], verbs: [list, watch]}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
- {apiGroups: [networking.k8s.io], resources: [ingresses], verbs: [list, watch]}
- {apiGroups: [apps], resources: [replicasets], verbs: [list, watch]}
- {apiGroups: [batch], resources: [jobs], verbs: [list, watch]}
{{- if or .Values.scrape.objectState .Values.scrape.events }}
- {apiGroups: [""], resources: [persistentvolumeclaims, persistentvolumes, resourcequotas], verbs: [list, watch]}
- {apiGroups: [apps], resources: [deployments, statefulsets, daemonsets, controllerrevisions], verbs: [list, watch]}
- {apiGroups: [batch], resources: [cronjobs], verbs: [list, watch]}
- {apiGroups: [autoscaling], resources: [horizontalpodautoscalers], verbs: [list, watch]}
- {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [list, watch]}
{{- end }}
{{- if .Values.scrape.events }}
- {apiGroups: [""], resources: [events], verbs: [list, watch]}
{{- end }}
{{- if or (include "belfry.scrapesApiServer" .) .Values.scrape.monitors }}
- {nonResourceURLs: [/metrics, /metrics/slis], verbs: [get]}
{{- end }}
{{- if or .Values.scrape.kubelet .Values.scrape.monitors }}
- {apiGroups: [""], resources: [nodes/metrics], verbs: [get]}
{{- end }}
{{- if .Values.scrape.monitors }}
- {apiGroups: [monitoring.coreos.com], resources: [servicemonitors, podmonitors], verbs: [list, watch]}
{{- end }}
{{- if include "belfry.readsRules" . }}
- {apiGroups: [monitoring.coreos.com], resources: [prometheusrules], verbs: [list, watch]}
{{- end }}
{{- if has "*" (.Values.dashboardNamespaces | default list) }}
{{ include "belfry.dashboardRules" . }}
{{- end }}
{{- range .Values.server.extraClusterRoleRules }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- define "belfry.dashboardRules" -}}
- {apiGroups: [""], resources: [configmaps], verbs: [list, watch]}
{{- end }}

{{- define "belfry.monitorSecretRules" -}}
- {apiGroups: [""], resources: [secrets, configmaps], verbs: [list, watch]}
{{- end }}

{{- define "belfry.agentRules" -}}
- {apiGroups: [""], resources: [pods{{ if .Values.capture.enabled }}, services{{ end }}], verbs: [list, watch]}
{{- end }}

{{- define "belfry.operatorRules" -}}
{{- $name := include "belfry.name" . }}
{{- $pods := list }}
{{- $claims := list }}
{{- range $ordinal := until 64 }}
{{- $pods = append $pods (printf "%s-%d" $name $ordinal) }}
{{- $claims = append $claims (printf "data-%s-%d" $name $ordinal) }}
{{- end -}}
- {apiGroups: [belfry.internal], resources: [belfryclusters], resourceNames: [{{ $name }}], verbs: [get, list, watch]}
- {apiGroups: [belfry.internal], resources: [belfryclusters/status], resourceNames: [{{ $name }}], verbs: [patch]}
- {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ $name }}], verbs: [get, create, patch]}
- {apiGroups: [apps], resources: [daemonsets], resourceNames: [{{ $name }}-agent], verbs: [get, create, patch, delete]}
- {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [{{ $name }}-operator], verbs: [get, create, update]}
- {apiGroups: [""], resources: [pods, persistentvolumeclaims], verbs: [list, watch]}
- {apiGroups: [""], resources: [pods], resourceNames: {{ toJson $pods }}, verbs: [get, delete]}
- {apiGroups: [""], resources: [persistentvolumeclaims], resourceNames: {{ toJson $claims }}, verbs: [get, delete]}
{{- end }}

{{- range $component, $enabled := dict "server" true "agent" .Values.agent.enabled "operator" .Values.operator.enabled }}
{{- if $enabled }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "belfry.name" $ }}-{{ $component }}
  labels: {{- include "belfry.labels" (list $ $component) | nindent 4 }}
  {{- with and (eq $component "server") $.Values.server.serviceAccountAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
{{- $namespace := ternary $.Release.Namespace "" (eq $component "operator") }}
{{- include "belfry.grant" (list $ $component $namespace (include (printf "belfry.%sRules" $component) $)) }}
{{- end }}
{{- end }}
{{- range $namespace := .Values.scrape.monitorSecretNamespaces }}
{{- include "belfry.grant" (list $ "server" (required "empty namespace in monitorSecretNamespaces" $namespace) (include "belfry.monitorSecretRules" $)) }}
{{- end }}
{{- range $namespace := without (.Values.dashboardNamespaces | default list) "*" | uniq }}
{{- if not (has $namespace ($.Values.scrape.monitorSecretNamespaces | default list)) }}
{{- include "belfry.grant" (list $ "server" (required "empty namespace in dashboardNamespaces" $namespace) (include "belfry.dashboardRules" $)) }}
{{- end }}
{{- end }}
