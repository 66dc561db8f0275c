{{- if not .Values.config.roots }}
{{- fail "config.roots is empty: list the buckets or prefixes that jobs may write to" }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
data:
  config.yaml: |
    {{- merge (include "commitbridge.fixedKeys" . | fromYaml) .Values.config | toYaml | nindent 4 }}
