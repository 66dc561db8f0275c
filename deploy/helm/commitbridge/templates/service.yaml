# The admin port has no authentication, so the Service does not expose it.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "commitbridge.fullname" . }}
  labels: {{ include "commitbridge.labels" . }}
  annotations: {{ (.Values.service).annotations | default dict | toJson }}
spec:
  type: {{ (.Values.service).type | default "ClusterIP" }}
  selector: {{ include "commitbridge.selector" . }}
  ports:
    - { name: grpc, port: {{ (.Values.service).port | default 7420 }}, targetPort: grpc }
