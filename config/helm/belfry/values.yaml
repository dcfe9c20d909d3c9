image:
  repository: belfry
  tag: "" # default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: [] # [{name: ...}]

# 1, or 3 or 5 for high availability. Several servers run on different nodes.
replicas: 1

# The volume of each server. It cannot be changed after the installation.
storage:
  size: 20Gi
  storageClassName: null # default: the cluster's default class

# A Secret with the entries cluster-secret, admin-key and agent-key, each of at least 32 characters.
# If empty, the chart generates one. Set it for `helm template` and GitOps tools, which would generate new keys each time.
existingSecret: ""

# A Secret with tls.crt, tls.key and ca.crt. The certificate must be valid for NAME.NAMESPACE.svc. If empty, TLS is off.
tlsSecret: ""

# Additional host names under which clients reach Belfry, such as that of an Ingress.
hosts: []

service:
  type: ClusterIP
  annotations: {}

server:
  # Keys of belfry.toml by section, such as {server: {retention: 30d}}.
  config: {}
  resources:
    requests: {cpu: 100m, memory: 512Mi}
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""

# Sharded mode on Apache Kafka and S3. Set the other keys of [shards], such as topic, in server.config.shards.
shards:
  enabled: false
  brokers: [] # [kafka-1:9092, ...]
  bucket: "" # s3://BUCKET/PREFIX
  # It cannot be changed after the installation.
  count: 16
  endpoint: "" # default: Amazon S3
  region: ""
  # A Secret whose entry `credentials` is an AWS shared credentials file. Mounted at /etc/belfry/s3.
  s3Secret: ""
  # Optional: a Secret whose entry `kafka.properties` has librdkafka's TLS and SASL properties. Mounted at /etc/belfry/kafka.
  kafkaSecret: ""

scrape:
  interval: 30s
  # Pods with the annotation prometheus.io/scrape: "true".
  annotatedPods: true
  # The kubelets' /metrics and /metrics/cadvisor.
  kubelet: true
  # Needed if the cluster's CA has not signed the kubelets' certificates.
  kubeletInsecureSkipVerify: false
  # ServiceMonitors and PodMonitors.
  monitors: false
  # Namespaces in which monitors may read Secrets and ConfigMaps.
  monitorSecretNamespaces: []
  # Additional Prometheus scrape_configs.
  extraJobs: []

agent:
  enabled: true
  # Tail the logs of all pods.
  podLogs: true
  # The directory on each node for the agent's buffer and read positions. Default: /var/lib/belfry-agent/NAMESPACE/NAME.
  dataPath: ""
  config: {}
  resources:
    requests: {cpu: 20m, memory: 64Mi}
  podAnnotations: {}
  nodeSelector: {kubernetes.io/os: linux}
  tolerations: [{operator: Exists}]
  priorityClassName: ""

capture:
  # Capture the traffic and CPU profiles of all processes on each node with eBPF.
  enabled: false
  # Processes whose OpenSSL plaintext is captured. This adds CAP_SYS_ADMIN.
  tlsProcesses: []

operator:
  # Let `belfry operator` upgrade, scale and repair the servers.
  enabled: false
  resources:
    requests: {cpu: 10m, memory: 32Mi}
