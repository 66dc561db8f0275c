# Pod template for Spark executors (spark.kubernetes.executor.podTemplateFile); it also works for the driver. The
# daemon runs as a native sidecar, which needs Kubernetes 1.29 or later. An init container with restartPolicy Always
# starts before the executor and stops after it. Unlike a second regular container, it does not keep the pod alive.
#
# Containers of a pod share 127.0.0.1, so the jobs set spark.hadoop.commitbridge.endpoints=127.0.0.1:7420.
apiVersion: v1
kind: Pod
spec:
  # Must be longer than drain.notice + 2 × drain.grace.
  terminationGracePeriodSeconds: 90
  initContainers:
    - name: commitbridge
      image: commitbridge:0.5.0 # Name the image that you have built.
      restartPolicy: Always
      args: [serve, --config, /etc/commitbridge/config.yaml, --listen, '127.0.0.1:7420']
      env:
        # Spark runs as another user, so admit every container of this pod. With hostNetwork, require tokens instead.
        - name: COMMITBRIDGE_AUTH_ALL_LOCAL_USERS
          value: 'true'
        # No Service routes traffic to this pod, so the daemon can start draining immediately.
        - name: COMMITBRIDGE_DRAIN_NOTICE
          value: 0s
      startupProbe:
        exec:
          command: [commitbridge, check, --endpoint, '127.0.0.1:7420']
        periodSeconds: 1
        timeoutSeconds: 6
        failureThreshold: 30
      resources:
        requests: { cpu: 100m, memory: 256Mi }
        limits: { memory: 512Mi }
      # Set on this container, not on the pod. runAsNonRoot needs a numeric user ID, and Spark's images use a user
      # name.
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: { drop: [ALL] }
        seccompProfile: { type: RuntimeDefault }
      volumeMounts:
        - name: commitbridge-config
          mountPath: /etc/commitbridge
          readOnly: true
  # Spark adds the driver or executor container itself.
  volumes:
    - name: commitbridge-config
      secret:
        secretName: commitbridge
