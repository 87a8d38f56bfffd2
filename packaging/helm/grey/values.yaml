# See docs/containers.md.

# Required: an image built from packaging/container/Containerfile, with its tag or digest.
image: ""
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# Number of nodes, at least replicationFactor. Change it only with helm upgrade.
# 1 is for development: it implies replicationFactor 1, and the release cannot be scaled.
replicas: 3
# These two apply only at bootstrap. The first replicationFactor pods are the bootstrap peers.
# Shards can be split later; see docs/splitting.md.
replicationFactor: 3
shards: 32

# Merged into grey.yaml; see docs/configuration.md. A change restarts the pods one at a time.
config:
  runtime:
    # Sized for `resources` below. greyd's default follows a pod's CPU limit, but not its request.
    loops: 2

# Pods, such as grey-1, that sleep instead of running greyd from their next start, for offline repairs.
maintenance: []

# Each loads its plugin and adds its port to the services: 6379 and 2379.
redis:
  enabled: false
etcd:
  enabled: false
  # Further ports for the services, as given to greyctl etcd keyspace create --port.
  keyspacePorts: []

# Sets each pod's node.zone from a label of its Kubernetes node, and spreads the pods over the zones.
zones:
  # true, false or auto. auto enables zones, unless the release already runs without them or sets
  # config.node.zone.
  enabled: auto
  label: topology.kubernetes.io/zone
  # Read the label from the API server. Needed before Kubernetes 1.35, and for any other label.
  # Implies enabled: true, and serviceAccount.create unless serviceAccount.name is set.
  nodeLookup: false
  # With nodeLookup, allow the service account to get nodes. If false, an administrator must do so.
  createClusterRole: true
  # required: leave a pod pending if it would make the zones uneven, or if no node has the label.
  spread: preferred

tls:
  # A secret with tls.crt, tls.key and ca.crt. Setting it enables TLS.
  secretName: ""
  clientAuth: require

encryption:
  # A secret whose key `master.key` holds the master keys, one per line and the current one first.
  # Setting it enables encryption at rest, which cannot be undone. Keep a copy outside the cluster.
  secretName: ""

access:
  # A secret whose key `token` holds a token with a role that has --cluster write. With access control
  # enforced, scaling needs it unless the pods' certificate is an admin. Without TLS, it also needs
  # greyctl access enable --allow-plaintext.
  tokenSecret: ""

# Backup agents; see docs/backups.md.
backup:
  # s3://BUCKET/PREFIX, or with existingClaim a directory below /backups. Setting it enables the agents.
  repository: ""
  every: 24h
  keep: 14
  continuous: false
  # Further flags of greyctl backup run, such as --interval=1m.
  extraArgs: []
  # The agents elect a leader. More than one needs S3 or a ReadWriteMany claim.
  replicas: 1
  # A secret whose keys become variables: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION and so on.
  envSecret: ""
  # A secret whose key `key` holds the encryption key. Keep a copy outside the cluster.
  encryptionKeySecret: ""
  # A secret whose key `token` holds the agents' token, if the pods' certificate is not an admin.
  tokenSecret: ""
  # A volume claim to mount at /backups.
  existingClaim: ""
  resources:
    requests: {cpu: 100m, memory: 256Mi}

service:
  # Any client that reaches the service has full access, unless access control is enforced or TLS
  # requires a client certificate.
  type: ClusterIP
  annotations: {}
# Host names that clients use besides the services' names. Other names get HTTP 421.
extraHosts: []
clusterDomain: cluster.local

# Needs the Prometheus Operator.
serviceMonitor:
  enabled: false
  # Labels that your Prometheus selects ServiceMonitors by.
  labels: {}
  interval: 15s
  relabelings: []
  metricRelabelings: []

serviceAccount:
  create: false
  # Empty: the StatefulSet's name with create, and otherwise the namespace's default account.
  name: ""
  annotations: {}

persistence:
  # To raise it later, see "Enlarging the volumes" in docs/containers.md.
  size: 100Gi
  # Empty: the default storage class.
  storageClass: ""

# config.runtime.memory defaults to half of the memory limit, or without one, half of the request.
resources:
  requests:
    cpu: "2"
    memory: 2Gi

# required: never run two pods on one machine. preferred: allow it, as on a one-machine cluster.
antiAffinity: required
# Added to the rule above. nodeAffinity also applies to the drain job and the backup agents.
affinity: {}
nodeSelector: {}
tolerations: []
# These replace the constraint from zones.spread.
topologySpreadConstraints: []
priorityClassName: ""
# These two apply to the nodes' pods.
podAnnotations: {}
podLabels: {}
# For all objects and pods, except the volume claims.
commonLabels: {}

# In Kubernetes' syntax, for the nodes, the drain job and the backup agents, which all read `config`.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# Set these to null where the platform assigns ids.
podSecurityContext:
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001

# Time limit for draining nodes before a scale-down. Give helm a --timeout at least as long.
drainTimeoutSeconds: 3600
# Reject kubectl scale, which would delete pods without draining them. Installing this admission
# policy needs cluster-wide permissions.
scaleGuard: true
