# A job for Kubeflow's Spark Operator 2.1 or later, with the daemon as a sidecar of the driver and of each executor.
# executor-pod-template.yaml explains the sidecar. Change the image, the program and the bucket. The service account
# needs Spark's usual rights in the namespace, and a role for the bucket.
apiVersion: sparkoperator.k8s.io/v1beta2
kind: SparkApplication
metadata:
  name: load-events
spec:
  type: Python
  mode: cluster
  sparkVersion: 4.0.0
  # This image needs hadoop-aws and commitbridge-hadoop.jar in /opt/spark/jars.
  image: my-spark:4.0.0
  mainApplicationFile: local:///opt/jobs/load_events.py
  sparkConf:
    spark.sql.sources.commitProtocolClass: io.commitbridge.spark.BridgeCommitProtocol
    spark.hadoop.commitbridge.endpoints: 127.0.0.1:7420
  driver:
    serviceAccount: spark
    template:
      spec:
        terminationGracePeriodSeconds: 90
        securityContext: &user
          runAsNonRoot: true
          runAsUser: 185
          seccompProfile: { type: RuntimeDefault }
        initContainers: &sidecar
          - name: commitbridge
            image: commitbridge:0.5.0 # Name the image that you have built.
            restartPolicy: Always
            args: [serve, 's3://my-bucket/', --listen, '127.0.0.1:7420', --drain-notice, 0s]
            # This admits every container of the pod. With hostNetwork, require tokens instead.
            env:
              - { name: COMMITBRIDGE_AUTH_ALL_LOCAL_USERS, value: 'true' }
            startupProbe:
              exec:
                command: [commitbridge, check, --endpoint, '127.0.0.1:7420']
              periodSeconds: 1
              timeoutSeconds: 6
              failureThreshold: 30
            resources:
              requests: { cpu: 100m, memory: 256Mi }
              limits: { memory: 512Mi }
            securityContext: &restricted
              allowPrivilegeEscalation: false
              capabilities: { drop: [ALL] }
        containers:
          - name: spark-kubernetes-driver
            securityContext: *restricted
  executor:
    instances: 2
    serviceAccount: spark
    template:
      spec:
        terminationGracePeriodSeconds: 90
        securityContext: *user
        initContainers: *sidecar
        containers:
          - name: spark-kubernetes-executor
            securityContext: *restricted
