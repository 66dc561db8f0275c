{{/* After `helm upgrade --reuse-values`, values that an earlier chart did not have are missing, so the templates have defaults too. */}}

{{- define "commitbridge.fullname" -}}
{{ .Values.fullnameOverride | default .Release.Name | quote }}
{{- end }}

{{/* The configuration may hold credentials. The suffix keeps it apart from a secret that the operator has named after the release. */}}
{{- define "commitbridge.configSecret" -}}
{{ printf "%s-config" (include "commitbridge.fullname" . | trimAll `"`) | quote }}
{{- end }}

{{- define "commitbridge.labels" -}}
{{ dict "app.kubernetes.io/name" (.Values.nameOverride | default "commitbridge") "app.kubernetes.io/instance" .Release.Name | toJson }}
{{- end }}

{{/* A Deployment's selector is immutable, so it depends on no value. */}}
{{- define "commitbridge.selector" -}}
{{ dict "app.kubernetes.io/name" "commitbridge" "app.kubernetes.io/instance" .Release.Name | toJson }}
{{- end }}

{{- define "commitbridge.serviceAccountName" -}}
{{- if .Values.serviceAccount.name }}{{ quote .Values.serviceAccount.name }}
{{- else if dig "create" true .Values.serviceAccount }}{{ include "commitbridge.fullname" . }}
{{- else }}default
{{- end }}
{{- end }}

{{/* The daemon's configuration. The Service and the probes can reach only an address on all interfaces. */}}
{{- define "commitbridge.config" -}}
{{- $config := deepCopy .Values.config }}
{{- $everywhere := `^(0\.0\.0\.0|\[::\]):[1-9]\d*$` }}
{{- $listen := list }}
{{- range toStrings $config.listen }}
  {{- if regexMatch $everywhere . }}{{ $listen = append $listen . }}{{ end }}
{{- end }}
{{- $listen = $listen | default (list "0.0.0.0:7420") }}
{{- $admin := regexFind $everywhere (toString ($config.admin).listen) | default (regexReplaceAll `\d+$` (first $listen) "7421") }}
{{- $tls := dict "cert" "/etc/commitbridge/tls/tls.crt" "key" "/etc/commitbridge/tls/tls.key" }}
{{- $auth := dict "tokensFile" "/etc/commitbridge/tokens/tokens" }}
{{- merge (dict "listen" $listen "admin" (dict "listen" $admin) "tls" $tls "auth" $auth) (omit $config "listen") | toYaml }}
{{- end }}

{{- define "commitbridge.securityContext" -}}
{{- $context := dict "runAsNonRoot" true "runAsUser" 1000 "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true
  "capabilities" (dict "drop" (list "ALL")) "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- /* A default of the container would hide the pod's setting. */}}
{{- range $key, $_ := .Values.podSecurityContext }}{{ $context = unset $context $key }}{{ end }}
{{- range $key, $value := .Values.securityContext }}{{ $context = set $context $key $value }}{{ end }}
{{- toJson $context }}
{{- end }}

{{- define "commitbridge.probe" -}}
{{- $probe := mergeOverwrite .timing (.given | default dict) }}
{{- /* The probes that `helm create` generates name the port `http`. This pod has no such port, so they would always fail. */}}
{{- if eq (toString ($probe.httpGet).port) "http" }}{{ $probe = omit $probe "httpGet" }}{{ end }}
{{- if not (pick $probe "httpGet" "exec" "grpc" "tcpSocket") }}
  {{- $probe = set $probe "httpGet" (dict "path" .path "port" "admin") }}
{{- end }}
{{- toJson $probe }}
{{- end }}
