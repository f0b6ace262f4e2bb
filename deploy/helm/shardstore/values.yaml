image:
  # Build it with `docker build -t shardstore:dev .`, and push it to your registry.
  repository: shardstore
  # Quote a tag that looks like a number, such as "1.10".
  tag: dev
  pullSecrets: []

# The initial number of nodes, at least 3. An upgrade never lowers it, because a node must be drained first.
replicas: 3

# A node derives its capacity from the limits.
resources:
  requests: {cpu: "1", memory: 2Gi}
  limits: {cpu: "1", memory: 2Gi}

persistence:
  size: 10Gi
  storageClass: ""

# The first Pod writes these values into the cluster's policy whenever it starts.
autoscaling:
  enabled: false
  minNodes: 3
  maxNodes: 6

# Each Pod needs a machine of its own. Set this for a test cluster, where one machine's failure may lose all replicas.
allowSharedMachines: false

# From Kubernetes 1.30 on, a cluster-wide ValidatingAdmissionPolicy rejects a rollback or a sync that would delete Pods.
# Turn it off if you have rights only in your namespace.
scaleGuard:
  enabled: true

zones:
  # Spreads Pods and replicas by the label topology.kubernetes.io/zone, and replicas also by the label
  # topology.kubernetes.io/region. This creates a ClusterRole that can get nodes.
  enabled: false
  # From Kubernetes 1.31 on, the standalone Service then sends a client to a Pod in its own zone if one is ready.
  # Turn it off if the Pods of one zone could not carry all of that zone's connections.
  preferLocal: true

# Without existingSecret or issuerRef, the chart generates a CA and a certificate that is valid for ten years.
tls:
  enabled: true
  # A Secret with ca.crt, tls.crt and tls.key, for the names in templates/_helpers.tpl and for 127.0.0.1.
  existingSecret: ""
  # A cert-manager issuer that provides ca.crt, such as {name: internal-ca, kind: ClusterIssuer}.
  issuerRef: {}
  extraNames: []
  extraIPs: []

# A change in these Secrets applies to the whole cluster when the next Pod restarts.
auth:
  # A Secret with password, metrics-username and metrics-password. Without it, the chart generates the passwords.
  existingSecret: ""
  # A Secret whose key users.acl has further users, in the format of a Redis ACL file.
  usersSecret: ""

# Each Pod applies these values when it starts, and raises the alert backupNotRunning if it cannot. To end the backup,
# clear `to` and then run `ctl backup stop`.
backup:
  # s3://BUCKET/PREFIX, or a directory on one of the extraVolumes that all Pods share.
  to: ""
  # A duration with a unit: s, min, h, d or w. Confirm a shorter one with `ctl backup start --retention TIME --yes`.
  retention: 7d
  # A Secret with variables such as AWS_REGION, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
  credentialsSecret: ""
  # A Secret whose key backup.key encrypts the repository.
  keySecret: ""

# Makes a new cluster a standby of another one. It uses the credentials and the key of `backup`, and starts `backup.to`
# only after its promotion.
standby:
  # The repository of the primary's continuous backup.
  of: ""
  encrypted: false

monitoring:
  # Creates a ServiceMonitor, which needs the Prometheus Operator.
  enabled: false
  interval: 15s
  labels: {}

podDisruptionBudget:
  enabled: true

# The Service for the standalone port.
service:
  type: ClusterIP
  annotations: {}

serviceAccount:
  annotations: {}

# Further node settings by name, such as {shards: 96, maxmemory-policy: allkeys-lru}.
settings: {}

podAnnotations: {}
nodeSelector: {}
tolerations: []
extraVolumes: []
extraVolumeMounts: []
