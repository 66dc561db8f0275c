# The admin port has no authentication, so the Service does not expose it.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
spec:
  selector: {{ include "commitbridge.labels" . }}
  ports:
    - { name: grpc, port: 7420, targetPort: grpc }
