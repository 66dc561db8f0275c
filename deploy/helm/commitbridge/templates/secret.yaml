{{- if not .Values.config.roots }}
{{- fail "config.roots is empty: list the buckets or prefixes that jobs may write to" }}
{{- end }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "commitbridge.configSecret" . }}
  labels: {{ include "commitbridge.labels" . }}
data:
  config.yaml: {{ include "commitbridge.config" . | b64enc | quote }}
