{{- $config := include "commitbridge.config" . | fromYaml }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "commitbridge.fullname" . }}
  labels: {{ include "commitbridge.labels" . }}
spec:
  {{- if not (.Values.autoscaling).enabled }}
  replicas: {{ .Values.replicaCount }}
  {{- end }}
  strategy:
    rollingUpdate: { maxUnavailable: 0 }
  selector:
    matchLabels: {{ include "commitbridge.selector" . }}
  template:
    metadata:
      labels: {{ merge (include "commitbridge.selector" . | fromJson) (.Values.podLabels | default dict) | toJson }}
      annotations:
        # The daemon reads its configuration only at startup, so a change must replace the pods.
        checksum/config: {{ toJson .Values.config | sha256sum | quote }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      serviceAccountName: {{ include "commitbridge.serviceAccountName" . }}
      automountServiceAccountToken: {{ .Values.serviceAccount.automount | default false }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ toJson .Values.terminationGracePeriodSeconds }}
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      affinity: {{ toJson .Values.affinity }}
      securityContext: {{ toJson .Values.podSecurityContext }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{ include "commitbridge.selector" . }}
      containers:
        - name: commitbridge
          {{- if kindIs "string" .Values.image }}
          image: {{ quote .Values.image }}
          {{- else }}
          image: "{{ (.Values.image).repository | default "commitbridge" }}:{{ (.Values.image).tag | default .Chart.Version }}"
          imagePullPolicy: {{ (.Values.image).pullPolicy | default "IfNotPresent" }}
          {{- end }}
          args: [serve, --config, /etc/commitbridge/config/config.yaml]
          {{- with .Values.environmentSecret }}
          envFrom:
            - secretRef: { name: {{ quote . }} }
          {{- end }}
          ports:
            - { name: grpc, containerPort: {{ first $config.listen | splitList ":" | last }} }
            - { name: admin, containerPort: {{ $config.admin.listen | splitList ":" | last }} }
          readinessProbe: {{ include "commitbridge.probe" (dict "path" "/readyz" "given" .Values.readinessProbe "timing" (dict "periodSeconds" 2)) }}
          # /healthz does not depend on the store, because a restart would not fix a store.
          livenessProbe: {{ include "commitbridge.probe" (dict "path" "/healthz" "given" .Values.livenessProbe "timing" (dict "timeoutSeconds" 5 "failureThreshold" 6)) }}
          resources: {{ toJson .Values.resources }}
          securityContext: {{ include "commitbridge.securityContext" . }}
          # Without subPath, rotated certificates and tokens reach the running daemon.
          volumeMounts:
            - { name: config, mountPath: /etc/commitbridge/config, readOnly: true }
            - { name: tls, mountPath: /etc/commitbridge/tls, readOnly: true }
            - { name: tokens, mountPath: /etc/commitbridge/tokens, readOnly: true }
            {{- with .Values.volumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - { name: config, secret: { secretName: {{ include "commitbridge.configSecret" . }} } }
        - { name: tls, secret: { secretName: {{ quote .Values.tlsSecret }} } }
        - { name: tokens, secret: { secretName: {{ quote .Values.tokensSecret }} } }
        {{- with .Values.volumes }}{{ toYaml . | nindent 8 }}{{ end }}
