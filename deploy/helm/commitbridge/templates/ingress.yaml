{{- if (.Values.httpRoute).enabled }}
{{- fail "httpRoute is not supported, because the daemon speaks only TLS: use ingress, or add a TLSRoute for the Service" }}
{{- end }}
{{- if (.Values.ingress).enabled }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "commitbridge.fullname" . }}
  labels: {{ include "commitbridge.labels" . }}
  annotations: {{ toJson .Values.ingress.annotations }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls: {{ toJson .Values.ingress.tls }}
  rules:
    {{- range .Values.ingress.hosts }}
    - host: {{ quote .host }}
      http:
        paths:
          {{- range .paths }}
          - path: {{ quote .path }}
            pathType: {{ .pathType | default "Prefix" }}
            backend:
              service: { name: {{ include "commitbridge.fullname" $ }}, port: { name: grpc } }
          {{- end }}
    {{- end }}
{{- end }}
