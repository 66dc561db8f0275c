{{- if dig "create" true .Values.serviceAccount }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "commitbridge.serviceAccountName" . }}
  labels: {{ include "commitbridge.labels" . }}
  annotations: {{ toJson .Values.serviceAccount.annotations }}
{{- end }}
