# The guide is docs/operators/kubernetes.md. Each node also serves it, at /docs/kubernetes.html.

# Number of nodes: 1, 3, 5 or 7 voters, or any number of observers. Change it with `helm upgrade`, not `kubectl scale`.
replicas: 3

image:
  # global.imageRegistry of a parent chart has priority.
  registry: ""
  repository: config-center
  # Empty: the version of the chart.
  tag: ""
  # "sha256:...". It has priority over the tag.
  digest: ""
  pullPolicy: IfNotPresent
  # Names of Secrets. Those of global.imagePullSecrets are added.
  pullSecrets: []

# The settings file of the nodes (docs/reference/settings.md). A change restarts them one after the other. PostgreSQL and Redis are
# optional, and are not installed: name yours in `database` and `cache`. Without `tls`, set
# server.tls.ends_at_proxy or security.trusted_network to true.
#   settings:
#     log: {level: debug}
#     backup: {storage: {type: s3, path: my-bucket/config-center}}
settings: {}

# A Secret with the keys raft_secret, security_jwt_secret, security_encryption_key and admin_password.
# For observers: only the raft_secret of the voters.
# Empty: the first installation generates one with the name of the release. `helm uninstall` does not delete it.
existingSecret: ""
# Secret settings from other Secrets, also the four above. The name is that of the setting, with _ for each dot.
#   secrets:
#     database_password: {existingSecret: postgres, key: password}
#     backup_storage_credentials: {existingSecret: s3}    # the default key is the name
secrets: {}

# The voters need one place for their backups, apart from their data: an object store in settings.backup.storage, or
# else a claim that they all mount. `helm uninstall` does not delete that claim.
backups:
  # Creates the claim NAME-backups. ReadWriteMany needs a storage class with a shared file system. ReadWriteOnce puts
  # all voters on one machine, and is the default only for `replicas: 1`. It cannot be changed later.
  accessMode: ""
  # Empty: the default class.
  storageClass: ""
  size: 10Gi
  # Uses your claim instead. User 10001 must be able to write to it.
  existingClaim: ""

# If all data volumes are empty, and there are backups: "latest" or a name restores one, and "none" starts without data.
restoreFrom: ""
# After the loss of the majority of the volumes: the value for raft.recover that the nodes print in their log.
recover: ""

# Accept tokens of this Kubernetes cluster's service accounts, where an access key has a rule for them (docs/users/workloads.md).
serviceAccountTokens:
  enabled: true

# HTTPS for clients, from an existing Secret or from cert-manager. The nodes use a renewed certificate without a restart.
tls:
  existingSecret: ""
  certManager:
    # For example {kind: ClusterIssuer, name: company}.
    issuerRef: {}
    # Besides the names of the Service.
    dnsNames: []
  # The chart's Jobs verify the certificate. This key of the Secret has their CA certificates; empty: the public ones.
  caKey: ca.crt
  # A name in the certificate by which the Jobs reach the nodes. Empty: NAME.NAMESPACE.svc.
  host: ""

service:
  type: ClusterIP
  # Clients of Nacos also use the port that is 1000 higher. The chart opens it, also for nodePort.
  port: 8848
  nodePort: 0
  annotations: {}
  # Further fields of the Service, such as loadBalancerSourceRanges, or ipFamilyPolicy for both IPv4 and IPv6.
  spec: {}

# An Ingress carries only HTTP. Clients of Nacos 2 and 3 also need gRPC, so they must use the Service.
ingress:
  enabled: false
  host: ""
  className: ""
  tlsSecret: ""
  annotations: {}

persistence:
  # A change needs the steps in "Enlarge the volumes" of the guide.
  size: 10Gi
  # Empty: the default class.
  storageClass: ""

# Makes this release a site of observers: nodes with all data that do not vote.
observer:
  enabled: false
  # NODE@HOST:PORT of the voters.
  voters: []

# How the nodes reach each other. Only needed with observers in another Kubernetes cluster.
peers:
  # HOST:PORT of a node, with {pod} for the name of its pod. Empty: its name in the headless Service.
  address: ""
  # A Service for port 7848 of each pod. {pod} is also replaced in the annotations.
  services:
    enabled: false
    type: LoadBalancer
    annotations: {}
    # Further fields, as in service.spec.
    spec: {}

networkPolicy:
  enabled: true
  # Each list is the `from` of a rule. Empty: all may reach the ports for clients and the metrics.
  clientsFrom: []
  metricsFrom: []
  # Who may reach port 7848 besides the nodes of this release: the nodes of other sites.
  peersFrom: []

monitoring:
  # The label `job`. Each installation in one Prometheus needs its own; observers have that of their voters.
  job: config-center
  # PodMonitor and PrometheusRule need the Prometheus Operator. It selects them by their labels.
  podMonitor:
    enabled: false
    labels: {}
    # Further fields of the endpoint, such as interval or tlsConfig.
    endpoint: {}
  rules:
    enabled: false
    labels: {}
    # Start of the links to the runbooks. Empty: the URL of the Ingress, else that of the Service.
    url: ""
    # The longest time between two backups of settings.backup.schedule.
    backupIntervalSeconds: 86400
  # A ConfigMap for the sidecar of Grafana's chart.
  dashboards:
    enabled: false
    labels: {grafana_dashboard: "1"}

# The Jobs that run before and after an installation, an upgrade or a rollback.
hooks:
  # Refuse settings with which a node would not start. Turn it off if they name a file that a webhook adds to the nodes.
  checkSettings: true
  # Refuse an upgrade unless all voters are healthy. Kubernetes would stop a healthy pod although another one is down.
  checkHealth: true
  # How long the check waits for that.
  healthTimeout: 30s
  # How long nodes may take to join and catch up. Helm's own --timeout is 5m.
  membersTimeout: 10m
  # The limits equal the requests, because a LimitRange can restrict their ratio.
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {cpu: 100m, memory: 128Mi}
  podAnnotations: {}

# The nodes choose their threads and buffers by the limits.
resources:
  requests: {cpu: 100m, memory: 256Mi}
  limits: {memory: 1Gi}

# Spreads the pods over machines and zones: preferred, required or none. Use `required` in production.
spread:
  machines: preferred
  zones: preferred
podDisruptionBudget:
  enabled: true
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
# At least server.drain and server.stop_timeout together, plus 5.
terminationGracePeriodSeconds: 30

# Leaves out the numbers of the user and the groups, which OpenShift assigns.
openshift: false
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
serviceAccount:
  # These give the pods an identity at a cloud, which backups use in place of a stored key (docs/operators/backup.md).
  # For example {eks.amazonaws.com/role-arn: "arn:aws:iam::123456789012:role/backups"}.
  annotations: {}
  # The nodes get a short-lived token for each of these audiences, in /tokens/AUDIENCE: for Vault, or for STS outside of EKS.
  tokenAudiences: []

podLabels: {}
podAnnotations: {}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
extraContainers: []
extraInitContainers: []

# Replaces the name of all objects. It cannot be changed later.
fullnameOverride: ""
clusterDomain: cluster.local
