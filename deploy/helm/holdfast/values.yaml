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

# TLS for HTTP, Redis and Sentinel. Native and peer connections are always encrypted.
tls:
  enabled: false
  # A Secret with `tls.crt` and `tls.key`.
  existingSecret: ""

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

clusterDomain: cluster.local

# Set the three IDs to null where the platform assigns them, as OpenShift does.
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
podAnnotations: {}

# Further options of `holdfast start`, as environment variables.
extraEnv: []

fullnameOverride: ""
