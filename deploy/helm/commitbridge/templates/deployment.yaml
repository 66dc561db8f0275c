apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}
spec:
  replicas: {{ .Values.replicas }}
  strategy:
    rollingUpdate: { maxUnavailable: 0 }
  selector:
    matchLabels: {{ include "commitbridge.labels" . }}
  template:
    metadata:
      labels: {{ include "commitbridge.labels" . }}
      annotations:
        # The daemon reads its configuration only at startup, so a change must replace the pods.
        checksum/config: {{ toJson .Values.config | sha256sum | quote }}
    spec:
      serviceAccountName: {{ .Release.Name }}
      automountServiceAccountToken: false
      # The daemon rejects unknown variables that start with COMMITBRIDGE_, which a Service with a similar name would add.
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ toJson .Values.terminationGracePeriodSeconds }}
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{ include "commitbridge.labels" . }}
      containers:
        - name: commitbridge
          image: {{ quote .Values.image }}
          args: [serve, --config, /etc/commitbridge/config/config.yaml]
          {{- with .Values.environmentSecret }}
          envFrom:
            - secretRef: { name: {{ quote . }} }
          {{- end }}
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
          resources: {{ toJson .Values.resources }}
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
        - { name: config, configMap: { name: {{ .Release.Name }} } }
        - { name: tls, secret: { secretName: {{ quote .Values.tlsSecret }} } }
        - { name: tokens, secret: { secretName: {{ quote .Values.tokensSecret }} } }
