# See docs/operate/containers.md.

image:
  # Where you pushed the image of the Dockerfile.
  repository: leibrix
  # The chart's appVersion if empty. Each role's imageTag overrides it, to upgrade the roles in order.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The password that admin gets when the cluster is created; change it later with ALTER USER. Give one of the two.
admin:
  # A Secret with the key `password`.
  existingSecret: ""
  password: ""

# Both Secrets are required, unless allowPlaintext is set. Renewed certificates are used without a restart.
tls:
  # tls.crt and tls.key, which gateways show to clients.
  gatewaySecret: ""
  # ca.crt, tls.crt and tls.key, for TLS among the pods.
  clusterSecret: ""
  allowPlaintext: false

clusterDomain: cluster.local
# How long running statements may take to finish when a pod stops. The pods' grace periods follow from it.
drainSeconds: 30
# Admit only this release's pods to masters and workers, except on the monitoring port.
networkPolicy: true
# For credentials that a cloud gives to a service account.
serviceAccountName: ""
# Of all pods. Set the three ids to null where the platform assigns them, as OpenShift does.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 999
  runAsGroup: 999
  fsGroup: 999
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}

backup:
  # A ReadWriteMany claim. With it CronJobs back up the definitions and each worker, and pods have it at /backups.
  claim: ""
  schedule: "0 2 * * *"
  # How many backups each job keeps.
  keep: 7
  resources:
    requests: {cpu: 250m, memory: 512Mi}
    limits: {memory: 1Gi}

# Read by a pod when it starts, so changing these restarts nothing.
recovery:
  # This master's pod starts once for each `id` with --force-new-cluster.
  forceNewCluster: {pod: "", id: ""}
  # This worker's pod restores the backup in `from` if it has no data.
  restore: {pod: "", from: ""}

# In each role, `settings` are those of docs/reference/configuration.md, such as `log.level: debug`. env, volumes,
# volumeMounts and what follows them are passed to Kubernetes as they are. Without affinity and
# topologySpreadConstraints a role's pods prefer different nodes and zones.
master:
  # 1, 3 or 5. It cannot be changed after the installation.
  replicas: 3
  imageTag: ""
  storage: {size: 8Gi, className: ""}
  resources:
    requests: {cpu: 250m, memory: 1Gi}
    limits: {memory: 1Gi}
  settings: {}
  env: []
  volumes: []
  volumeMounts: []
  podAnnotations: {}
  podLabels: {}
  priorityClassName: ""
  topologySpreadConstraints: []
  nodeSelector: {}
  tolerations: []
  affinity: {}

worker:
  replicas: 3
  imageTag: ""
  storage: {size: 100Gi, className: ""}
  # What cluster.zone is: the pod's `node`, its `label` topology.kubernetes.io/zone, or `none`.
  zoneFrom: node
  # Threads follow these limits. Unless `settings` says otherwise, datasets get 50% of the memory, statements 25% and
  # tables 15%. The request for one processor lets a worker be scheduled on a small node; raise it to the limit for
  # steady query times.
  resources:
    requests: {cpu: "1", memory: 8Gi}
    limits: {cpu: "4", memory: 8Gi}
  settings: {}
  env: []
  volumes: []
  volumeMounts: []
  podAnnotations: {}
  podLabels: {}
  priorityClassName: ""
  topologySpreadConstraints: []
  nodeSelector: {}
  tolerations: []
  affinity: {}

gateway:
  replicas: 2
  imageTag: ""
  # A console's sign-in is known to one gateway only, so ClientIP keeps each client with its gateway.
  service: {type: ClusterIP, annotations: {}, sessionAffinity: ClientIP}
  # Also serve the MySQL protocol on port 3307, and Flight SQL on 8815.
  mysql: false
  flight: false
  # How long a stopping gateway still accepts clients, until the Service no longer sends any.
  preStopSeconds: 5
  resources:
    requests: {cpu: 500m, memory: 1Gi}
    limits: {cpu: "2", memory: 1Gi}
  settings: {}
  env: []
  volumes: []
  volumeMounts: []
  podAnnotations: {}
  podLabels: {}
  priorityClassName: ""
  topologySpreadConstraints: []
  nodeSelector: {}
  tolerations: []
  affinity: {}
