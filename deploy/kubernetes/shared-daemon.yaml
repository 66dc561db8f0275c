# Two shared daemons behind a Service, with TLS and bearer tokens. Change the root below, then create three secrets:
#
#   kubectl create secret tls commitbridge-tls --cert=tls.crt --key=tls.key   # for commitbridge.NAMESPACE.svc
#   kubectl create secret generic commitbridge-tokens --from-file=tokens      # one line "PRINCIPAL TOKEN" per client
#   kubectl create secret generic commitbridge-store --from-env-file=aws.env  # not needed if the service account has a role
#
# Clients connect to commitbridge.NAMESPACE.svc:7420.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: commitbridge
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: commitbridge
data:
  config.yaml: |
    listen: ["0.0.0.0:7420"]
    admin: { listen: "0.0.0.0:7421" }
    tls: { cert: /etc/commitbridge/tls/tls.crt, key: /etc/commitbridge/tls/tls.key }
    auth: { tokensFile: /etc/commitbridge/tokens/tokens }
    stores:
      main: { type: s3 }
    roots:
      - { uri: "s3://my-bucket/", store: main }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: commitbridge
spec:
  replicas: 2
  strategy:
    rollingUpdate: { maxUnavailable: 0 }
  selector:
    matchLabels: { app.kubernetes.io/name: commitbridge }
  template:
    metadata:
      labels: { app.kubernetes.io/name: commitbridge }
    spec:
      serviceAccountName: commitbridge
      automountServiceAccountToken: false
      enableServiceLinks: false
      # This must exceed drain.notice plus twice drain.grace.
      terminationGracePeriodSeconds: 90
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: commitbridge }
      containers:
        - name: commitbridge
          image: commitbridge:0.5.0 # Name the image that you have built.
          args: [serve, --config, /etc/commitbridge/config/config.yaml]
          envFrom:
            - secretRef: { name: commitbridge-store, optional: true }
          ports:
            - { name: grpc, containerPort: 7420 }
            - { name: admin, containerPort: 7421 }
          readinessProbe:
            httpGet: { path: /readyz, port: admin }
            periodSeconds: 2
          # /healthz does not depend on the store, because a restart would not fix a store.
          livenessProbe:
            httpGet: { path: /healthz, port: admin }
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            requests: { cpu: 500m, memory: 512Mi }
            limits: { memory: 1Gi }
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
            seccompProfile: { type: RuntimeDefault }
          # Without subPath, rotated certificates and tokens reach the running daemon.
          volumeMounts:
            - { name: config, mountPath: /etc/commitbridge/config, readOnly: true }
            - { name: tls, mountPath: /etc/commitbridge/tls, readOnly: true }
            - { name: tokens, mountPath: /etc/commitbridge/tokens, readOnly: true }
      volumes:
        - { name: config, configMap: { name: commitbridge } }
        - { name: tls, secret: { secretName: commitbridge-tls } }
        - { name: tokens, secret: { secretName: commitbridge-tokens } }
---
# The admin port has no authentication, so the Service does not expose it.
apiVersion: v1
kind: Service
metadata:
  name: commitbridge
spec:
  selector: { app.kubernetes.io/name: commitbridge }
  ports:
    - { name: grpc, port: 7420, targetPort: grpc }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: commitbridge
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: commitbridge }
