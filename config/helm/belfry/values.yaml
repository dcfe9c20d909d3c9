image:
  repository: belfry
  tag: "" # default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: [] # [{name: ...}]

# 1, or 3 or 5 for high availability; with shards, up to 64. Several servers run on different nodes.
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

# Additional host names under which clients reach Belfry. Those of `ingress` are added.
hosts: []

service:
  type: ClusterIP
  annotations: {}

# The UI and the HTTP APIs, at the path /. The first host is the default of server.public_url.
ingress:
  enabled: false
  className: ""
  # With tlsSecret, tell the controller here that the backend uses HTTPS.
  annotations: {}
  hosts: [] # [belfry.example.org]
  tls: [] # [{secretName: ..., hosts: [...]}]

# Belfry resources, as for `belfry apply`: [{kind: receiver, name: ops, type: SLACK, address: {env: SLACK_URL}}].
# Removing an entry deletes its resource, unless the list becomes empty.
apply: []

# Namespaces ("*" for all) with dashboard ConfigMaps. The server may read all their ConfigMaps.
dashboardNamespaces: []

# Additional Kubernetes objects. They are not rendered as templates.
extraObjects: []

server:
  # Keys of belfry.toml by section, such as {server: {retention: 30d}}. Passwords and tokens are stored in a Secret.
  config: {}
  extraEnv: [] # [{name: ..., value: ...}]
  extraEnvFrom: []
  extraVolumes: []
  extraVolumeMounts: []
  extraClusterRoleRules: []
  serviceAccountAnnotations: {} # {eks.amazonaws.com/role-arn: ...}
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
  # If empty, the servers use the pod's or the node's IAM role; see server.serviceAccountAnnotations.
  s3Secret: ""
  # Optional: a Secret whose entry `kafka.properties` has librdkafka's TLS and SASL properties. Mounted at /etc/belfry/kafka.
  kafkaSecret: ""

scrape:
  interval: 30s
  # The state of nodes, workloads and pods, under kube-state-metrics' names.
  objectState: true
  # Kubernetes events.
  events: true
  # The API server's /metrics. Default: true, but false with legacy job labels.
  apiServer: null
  # kube-prometheus (job="kubelet" for cAdvisor, job="node-exporter" for the agents) or legacy (job="cadvisor", job="host").
  # Default: `helm install` chooses kube-prometheus, `helm upgrade` the installed labels, and `helm template` (Argo CD) legacy.
  jobLabels: ""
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
  # Namespaces in which monitors may read the server's files, including its service account token and its keys.
  monitorFileNamespaces: []
  # PrometheusRules. Default: the value of `monitors`, but false with legacy job labels.
  rules: null
  # Additional Prometheus scrape_configs.
  extraJobs: []

agent:
  enabled: true
  # Tail the logs of all pods.
  podLogs: true
  # The directory on each node for the agent's buffer and read positions. Default: /var/lib/belfry-agent/NAMESPACE/NAME.
  dataPath: ""
  config: {}
  extraEnv: [] # [{name: ..., value: ...}]
  extraEnvFrom: []
  extraVolumes: []
  extraVolumeMounts: []
  resources:
    requests: {cpu: 20m, memory: 64Mi}
  podAnnotations: {}
  nodeSelector: {kubernetes.io/os: linux}
  tolerations: [{operator: Exists}]
  priorityClassName: ""

capture:
  # Capture the traffic and CPU profiles of all processes on each node with eBPF.
  enabled: false
  # Unset or "metadata" stores no headers, bodies or SQL values. "values" stores them, with best-effort redaction.
  detail: ""
  # Processes whose TLS plaintext is captured. This adds CAP_SYS_ADMIN and CAP_LEASE.
  tlsProcesses: []

operator:
  # Let `belfry operator` upgrade, scale and repair the servers.
  enabled: false
  resources:
    requests: {cpu: 10m, memory: 32Mi}
