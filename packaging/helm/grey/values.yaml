# See docs/containers.md.

# Required: an image built from packaging/container/Containerfile, with its tag or digest.
image: ""
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# Number of nodes, at least replicationFactor. Change it only with helm upgrade.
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

redis:
  enabled: false

tls:
  # A secret with tls.crt, tls.key and ca.crt. Setting it enables TLS.
  secretName: ""
  clientAuth: require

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

persistence:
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
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
priorityClassName: ""
podAnnotations: {}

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
