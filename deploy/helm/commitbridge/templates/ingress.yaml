{{- if (.Values.httpRoute).enabled }}
{{- fail "httpRoute is not supported, because the daemon speaks only TLS: use ingress, or add a TLSRoute for the Service" }}
{{- end }}
{{- if (.Values.ingress).enabled }}
{{- $annotations := dict
  "nginx.ingress.kubernetes.io/backend-protocol" "GRPCS"
  "nginx.ingress.kubernetes.io/proxy-body-size" "0"
  "nginx.ingress.kubernetes.io/proxy-read-timeout" "3600"
  "nginx.ingress.kubernetes.io/proxy-send-timeout" "3600" }}
{{- range $key, $value := .Values.ingress.annotations }}{{ $annotations = set $annotations $key $value }}{{ end }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "commitbridge.fullname" . }}
  labels: {{ include "commitbridge.labels" . }}
  annotations: {{ toJson $annotations }}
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
