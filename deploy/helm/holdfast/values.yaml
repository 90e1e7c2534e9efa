# The manual explains these values in docs/operating/kubernetes.md.

image:
  # Required: where you pushed the image of deploy/Dockerfile.
  repository: ""
  # Defaults to the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# 3, 5 or 7 nodes, which tolerate 1, 2 or 3 failures.
replicas: 3

# A node takes its memory budget from the limit.
resources:
  requests:
    cpu: 500m
    memory: 2Gi
  limits:
    memory: 2Gi

persistence:
  size: 10Gi
  # Empty selects the default class. Choose one with low fsync latency.
  storageClass: ""

auth:
  # A Secret with the root secret under the key `token`. If empty, one is generated and never deleted.
  existingSecret: ""

# Tokens from `holdfast token generate`, which every install and upgrade creates, unless they were revoked.
# Removing one here does not revoke it.
#   - name: web-a
#     role: app
#     existingSecret: web-holdfast
# Optional: `key` (default: token), and the options of `holdfast token create`: prefix, db, expires, maxSessions, maxBytes
# and evictAfter.
tokens: []

# The Redis keys that are sessions, so that logouts are final. Every install and upgrade sets them, before it creates the
# tokens. Removing one here does not remove it from the cluster.
#   - pattern: "sess:*"
# Optional: the options of `holdfast policy set`: db, stayDeleted and touchAfter.
policies: []

# Withholds the policies, the tokens and the off-site backup job until you have restored a backup. See docs/operating/lost-site.md.
awaitRestore: false

# TLS for HTTP, Redis and Sentinel. Native and peer connections are always encrypted.
tls:
  enabled: false
  # A Secret with `tls.crt` and `tls.key`.
  existingSecret: ""

# The nodes open their Redis and Sentinel ports only with TLS, or if `plaintext` is true. The sidecar proxy needs neither.
redis:
  # Whether clients may send tokens and data to those ports unencrypted. With TLS, true applies only to Sentinel.
  # Unset means false, but an upgrade from 0.11.0, which accepted plaintext, fails until you set it.
  plaintext: null

# Encryption at rest. Choose it when you install: a volume cannot be converted.
encryption:
  enabled: false
  # A Secret with the key file under the key `keys`. If empty, one is generated and never deleted.
  existingSecret: ""

backup:
  enabled: false
  # A ReadWriteMany claim, which every pod mounts at /backups.
  existingClaim: ""
  every: 1h
  keep: 8

# A CronJob that takes encrypted backups and copies them with rclone. See docs/operating/kubernetes-maintenance.md.
offsiteBackup:
  enabled: false
  # Required: the destination, such as :s3:my-bucket/holdfast.
  remote: ""
  # Required: a Secret whose keys are rclone's RCLONE_* variables.
  rcloneSecret: ""
  # Required: a Secret with the key file under the key `keys`. It is never generated, because you need a copy elsewhere.
  keysSecret: ""
  schedule: "0 * * * *"
  # How long old chains stay at the destination. 0 keeps all.
  keepDays: 30
  # The age of the last copy at which an alert fires, in m, h or d. It also limits the duration of a run.
  alertAfter: 3h
  # It needs rclone and busybox.
  image: docker.io/rclone/rclone:1.73.3
  # The job's own ReadWriteOnce claim.
  size: 10Gi
  storageClass: ""
  # For each container of the job and of the restore pod.
  resources:
    requests:
      cpu: 100m
      memory: 512Mi
    limits:
      memory: 512Mi

# Both need the Prometheus Operator.
metrics:
  serviceMonitor:
    enabled: false
    labels: {}
    # With TLS, the default verifies the Service's full name against `ca.crt` of tls.existingSecret.
    tlsConfig: {}
  prometheusRule:
    # The rules cover every cluster that a Prometheus scrapes, so enable them in one release only.
    enabled: false
    labels: {}

networkPolicy:
  enabled: false
  # Who may connect to the native, Redis and Sentinel ports. The default is every pod of the namespace.
  clients:
    - podSelector: {}
  # Who may connect to the HTTP port, such as Prometheus.
  httpClients:
    - podSelector: {}
  # Further ingress rules, such as one for port 15008 of Istio's ambient mode.
  extraIngress: []

clusterDomain: cluster.local

# Omits the three IDs below, for a platform that assigns them, as OpenShift does.
platformAssignsIds: false
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

# `required` never puts two nodes on one host. `preferred` allows it, for a test cluster with fewer hosts than nodes.
podAntiAffinity: required
nodeSelector: {}
tolerations: []
priorityClassName: ""
# For the pods of the nodes.
podAnnotations: {}
# For all pods.
podLabels: {}

rollout:
  # Replaces a pod even if `holdfast drain` finds that the others could not commit a write. Unset it afterward.
  force: false

jobs:
  # For the Jobs that Helm runs: prepare, rollout and tokens.
  resources:
    requests:
      cpu: 100m
      memory: 256Mi
    limits:
      memory: 256Mi
  # For all pods other than the nodes.
  podAnnotations: {}

# Further options of `holdfast start`, as environment variables.
extraEnv: []

fullnameOverride: ""
