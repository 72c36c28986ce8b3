# Number of members: 1, 3 or 5. The members change the membership to match it. 0 stops them all, and keeps their data.
replicas: 3

image:
  repository: etcd-j
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

# TLS for clients and peers. It cannot be switched on or off after the installation.
tls:
  enabled: false
  # A Secret with tls.crt, tls.key and ca.crt. Set either this or certManager.issuerRef.
  existingSecret: ""
  certManager:
    # For example {name: my-ca, kind: ClusterIssuer}. The issuer must fill in ca.crt.
    issuerRef: {}
    # More names for the certificate.
    dnsNames: []
  # Clients must present a certificate of the same CA.
  clientCertAuth: true

auth:
  enabled: false
  # A Secret with the key `root` and one key for each user, which hold the passwords.
  existingSecret: ""
  # For example {app: {roles: [app]}}. With `password: false`, a user is known only by its certificate.
  users: {}
  # For example {app: [{prefix: /app/, access: readwrite}, {key: version, access: read}]}.
  roles: {}

# Quotas by prefix, for example [{prefix: /app/, mode: enforce, live-bytes: 512Mi, keys: 100000, write-bytes-per-second: 1Mi}].
# Adding the first entry or removing the last one restarts the pods. Other changes do not.
quotas: []

# Lets the leader serve linearizable reads without a round trip. Unsafe on nodes that can be suspended or live-migrated.
leaseRead: false

backup:
  # s3://bucket/prefix, gs://bucket/prefix, or file:///dir on a volume that all members share. Empty: no backup.
  url: ""
  retention: 168h
  s3:
    # Empty: AWS.
    endpoint: ""
    region: ""
    # A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Empty: the pod's own identity.
    credentialsSecret: ""
    # A Secret whose key `ca.crt` holds the CAs of the endpoint. Empty: the public CAs.
    caSecret: ""
  # A Secret whose key `key` holds 64 hexadecimal digits. Empty: no encryption.
  encryptionKeySecret: ""

# With `replicas: 0`, an upgrade sets the members' data aside and restores the backup.
restore:
  # For example 2026-01-02T15:04:05Z, `10m ago` or `newest`. Set either this or `revision`.
  time: ""
  revision: 0
  # 0: the newest timeline that begins before that point.
  timeline: 0
  # Set one of these two. A take-over replaces the backup's cluster, whose members exit. A copy leaves it and its backup alone.
  takeOver: false
  copy: false
  # Takes users, roles and passwords back too. Otherwise they are the backup's newest.
  users: false

# Ordinals of members. Each gets an idle pod with its volume, for `kubectl exec`.
tools: []

# Both need the Prometheus Operator.
monitoring:
  serviceMonitor: false
  alerts: false
  interval: 15s
  # Labels by which your Prometheus selects both objects.
  labels: {}

# Kubernetes does not allow a change of these after the installation.
storage:
  size: 10Gi
  # Empty: the default class.
  className: ""

# A member sizes its heap and its queues by the memory limit. To resize a pod's memory in place restarts its member.
resources:
  requests: {cpu: 500m, memory: 1Gi}
  limits: {memory: 1Gi}

# `required` leaves a pod pending instead of placing it beside another member. Five members need only three zones.
spread:
  zones: preferred
  nodes: preferred

# Lets a drain evict only one member at a time.
disruptionBudget: true

# Lets only members connect to the peer port, and keeps other namespaces from each port that asks for no login or certificate.
networkPolicy: true
# The other namespaces that may connect all the same, for example {clients: [shop], metrics: [monitoring]}.
allowedNamespaces:
  # With `auth` or client certificates, the client port is open to all.
  clients: []
  metrics: []

# The peer port and the domain cannot be changed after the installation.
ports:
  client: 2379
  peer: 2380
  metrics: 2381
clusterDomain: cluster.local
# $(POD_IP) restricts the ports to the pod's IPv4 address.
listenAddress: 0.0.0.0

serviceAccountAnnotations: {}
podAnnotations: {}
podLabels: {}
# On OpenShift, set runAsUser, runAsGroup and fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
priorityClassName: ""
nodeSelector: {}
tolerations: []

# More flags, for example [--auto-compaction-retention=1h].
extraArgs: []
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
