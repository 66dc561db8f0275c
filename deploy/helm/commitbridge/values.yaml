# The daemon's configuration (docs/reference/configuration.md). It is stored in the secret RELEASE-config.
# The chart sets the paths of the secrets below.
config:
  # For IPv6, set `listen: ['[::]:7420']`. The admin port then listens on IPv6 too.
  stores:
    main: { type: s3 }
  # Required. For example: [{ uri: 's3://my-bucket/', store: main, principals: [etl] }]
  roots: []

# An existing TLS secret, with a certificate for RELEASE.NAMESPACE.svc.
tlsSecret: commitbridge-tls
# An existing secret. Its key `tokens` has one line "PRINCIPAL TOKEN" per client.
tokensSecret: commitbridge-tokens
# An existing secret with environment variables, such as access keys. Leave it empty if the service account has a role.
environmentSecret: ''

# Build the image from deploy/Dockerfile, and push it to your registry. One string, such as NAME:TAG, works too.
# image:
#   repository: commitbridge
#   tag: '' # The default is the chart's version.
#   pullPolicy: IfNotPresent
imagePullSecrets: []

# Set null if your own autoscaler manages the count.
replicaCount: 2
autoscaling:
  enabled: false
  minReplicas: 2
  maxReplicas: 10
  targetCPUUtilizationPercentage: 80

# The label app.kubernetes.io/name of all objects but the pods, whose selector cannot change.
nameOverride: ''
# The name of all objects. Default: the release's name.
fullnameOverride: ''

serviceAccount:
  create: true
  name: ''
  automount: false
  # IRSA on EKS:  eks.amazonaws.com/role-arn: arn:aws:iam::123456789012:role/commitbridge
  # RRSA on ACK:  pod-identity.alibabacloud.com/role-name: commitbridge
  # RRSA also needs the label pod-identity.alibabacloud.com/injection=on on the namespace.
  # AKS:          azure.workload.identity/client-id: ID, with the pod label azure.workload.identity/use: 'true'
  annotations: {}

podAnnotations: {}
podLabels: {}

# The container runs as user 1000 under Pod Security `restricted`, with a read-only file system. Each key here replaces
# that default. On OpenShift, set `securityContext.runAsUser: null`.
podSecurityContext: {}
securityContext: {}

service:
  type: ClusterIP
  port: 7420
  # An AWS NLB, with `type: LoadBalancer`:
  #   service.beta.kubernetes.io/aws-load-balancer-type: external
  #   service.beta.kubernetes.io/aws-load-balancer-nlb-target-type: ip
  #   service.beta.kubernetes.io/aws-load-balancer-scheme: internal
  # Envoy under Contour, together with the annotations of the Ingress:
  #   projectcontour.io/upstream-protocol.h2: grpc
  annotations: {}

# The daemon speaks gRPC over TLS, and its calls can be large and long (docs/tasks/deployment.md). No Ingress controller
# and no cloud's load balancer has been run with this chart.
ingress:
  enabled: false
  className: ''
  # For ingress-nginx, the chart sets backend-protocol to GRPCS, proxy-body-size to 0, and proxy-read-timeout and
  # proxy-send-timeout to 3600. Each key here replaces that default. ingress-nginx notices a lost client only if it
  # passes TLS through, for which the controller needs --enable-ssl-passthrough:
  #   nginx.ingress.kubernetes.io/ssl-passthrough: 'true'
  # An AWS ALB notices a lost client only by its idle timeout, which applies to all Ingresses that share the ALB:
  #   alb.ingress.kubernetes.io/target-type: ip
  #   alb.ingress.kubernetes.io/listen-ports: '[{"HTTPS": 443}]'
  #   alb.ingress.kubernetes.io/backend-protocol: HTTPS
  #   alb.ingress.kubernetes.io/backend-protocol-version: GRPC
  #   alb.ingress.kubernetes.io/load-balancer-attributes: idle_timeout.timeout_seconds=300
  # Envoy under Contour:
  #   projectcontour.io/response-timeout: 1h
  annotations: {}
  # For example: [{ host: commitbridge.example.com, paths: [{ path: /, pathType: Prefix }] }]
  hosts: []
  tls: []

# The probes request /healthz and /readyz on the port `admin`. Each key here replaces that default, except for an
# httpGet on the port `http`, which this pod does not have.
livenessProbe: {}
readinessProbe: {}

resources:
  requests: { cpu: 500m, memory: 512Mi }
  limits: { memory: 1Gi }
volumes: []
volumeMounts: []
nodeSelector: {}
tolerations: []
affinity: {}
# This must exceed drain.notice plus twice drain.grace.
terminationGracePeriodSeconds: 90
