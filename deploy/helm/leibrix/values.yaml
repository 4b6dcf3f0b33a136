# See docs/operating/containers.md.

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

# In each role, `settings` are those of docs/operating/configuration.md, such as `log.level: debug`. env, volumes,
# volumeMounts, nodeSelector, tolerations and affinity are passed to Kubernetes as they are.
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
  nodeSelector: {}
  tolerations: []
  affinity: {}

worker:
  replicas: 3
  imageTag: ""
  storage: {size: 100Gi, className: ""}
  # The defaults of threads and of the memory settings follow these limits.
  resources:
    requests: {cpu: "4", memory: 8Gi}
    limits: {cpu: "4", memory: 8Gi}
  settings: {}
  env: []
  volumes: []
  volumeMounts: []
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}

gateway:
  replicas: 2
  imageTag: ""
  service: {type: ClusterIP, annotations: {}}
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
  nodeSelector: {}
  tolerations: []
  affinity: {}
