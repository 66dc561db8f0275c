{{- if not .Values.config.roots }}
{{- fail "config.roots is empty: list the buckets or prefixes that jobs may write to" }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "commitbridge.fullname" . }}
  labels: {{ include "commitbridge.labels" . }}
data:
  config.yaml: |
    {{- include "commitbridge.config" . | nindent 4 }}
