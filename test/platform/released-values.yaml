# Build this image from deploy/Dockerfile, and push it to your registry.
image: commitbridge:0.1.0
imagePullSecrets: []
replicas: 2

# The daemon's configuration (docs/configuration.md). The chart sets `listen`, `admin.listen` and the paths of the
# secrets below. This is stored in a ConfigMap, so keep credentials out of it.
config:
  stores:
    main: { type: s3 }
  # Required. For example: [{ uri: 's3://my-bucket/', store: main }]
  roots: []

# An existing TLS secret, with a certificate for RELEASE.NAMESPACE.svc.
tlsSecret: commitbridge-tls
# An existing secret. Its key `tokens` has one line "PRINCIPAL TOKEN" per client.
tokensSecret: commitbridge-tokens
# An existing secret with environment variables, such as access keys. Leave it empty if the service account has a role.
environmentSecret: ''

serviceAccount:
  # IRSA on EKS:  eks.amazonaws.com/role-arn: arn:aws:iam::123456789012:role/commitbridge
  # RRSA on ACK:  pod-identity.alibabacloud.com/role-name: commitbridge
  # RRSA also needs the label pod-identity.alibabacloud.com/injection=on on the namespace.
  annotations: {}

resources:
  requests: { cpu: 500m, memory: 512Mi }
  limits: { memory: 1Gi }
nodeSelector: {}
tolerations: []
# This must exceed drain.notice plus twice drain.grace.
terminationGracePeriodSeconds: 90
