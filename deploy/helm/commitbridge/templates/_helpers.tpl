{{- define "commitbridge.labels" -}}
{{ dict "app.kubernetes.io/name" "commitbridge" "app.kubernetes.io/instance" .Release.Name | toJson }}
{{- end }}

{{- define "commitbridge.fixedKeys" -}}
listen: ["0.0.0.0:7420"]
admin: { listen: "0.0.0.0:7421" }
tls: { cert: /etc/commitbridge/tls/tls.crt, key: /etc/commitbridge/tls/tls.key }
auth: { tokensFile: /etc/commitbridge/tokens/tokens }
{{- end }}
