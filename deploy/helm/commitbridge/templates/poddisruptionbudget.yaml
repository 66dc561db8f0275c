apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "commitbridge.fullname" . }}
  labels: {{ include "commitbridge.labels" . }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "commitbridge.selector" . }}
