# A cluster on one host: three masters, two workers and a gateway. See docs/operate/containers.md.
#
#   ADMIN_PASSWORD=… docker compose -f deploy/compose.yaml up --wait
#
# Nothing is encrypted, so the gateway's ports are published on the host's loopback only.
name: leibrix

x-node: &node
  image: ${LEIBRIX_IMAGE:-leibrix}
  restart: unless-stopped
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  healthcheck:
    test: [CMD, curl, --fail, --silent, --noproxy, "*", "http://localhost:8080/ready"]
    interval: 5s
    timeout: 5s
    start_period: 5m

x-environment: &environment
  LEIBRIX_CLUSTER_STORE: master-1:2379,master-2:2379,master-3:2379
  LEIBRIX_HTTP: 0.0.0.0:8080

x-master: &master
  <<: *node
  command: [master]
  secrets: [admin-password]
  mem_limit: 1g
  stop_grace_period: 30s

x-master-environment: &master-environment
  <<: *environment
  ADMIN_PASSWORD_FILE: /run/secrets/admin-password
  LEIBRIX_DATA: /var/lib/leibrix
  LEIBRIX_ETCD_PEERS: master-1=master-1:2380,master-2=master-2:2380,master-3=master-3:2380

x-worker: &worker
  <<: *node
  command: [worker]
  # The defaults of memory, dataset_memory and table_memory are shares of this.
  mem_limit: ${WORKER_MEMORY:-4g}
  # A worker waits for its successors, then for its homes, then for statements: up to 2.5 times drain_timeout.
  stop_grace_period: 105s
  # So that the masters stop last.
  depends_on: [master-1, master-2, master-3]

x-worker-environment: &worker-environment
  <<: *environment
  LEIBRIX_DATA: /var/lib/leibrix
  LEIBRIX_PG: 0.0.0.0:5433
  LEIBRIX_CLUSTER_LINK: 0.0.0.0:5434
  LEIBRIX_TLS_ALLOW_PLAINTEXT: "true"

services:
  master-1:
    <<: *master
    environment: {<<: *master-environment, LEIBRIX_CLUSTER_NAME: master-1}
    volumes: ["master-1:/var/lib/leibrix"]
  master-2:
    <<: *master
    environment: {<<: *master-environment, LEIBRIX_CLUSTER_NAME: master-2}
    volumes: ["master-2:/var/lib/leibrix"]
  master-3:
    <<: *master
    environment: {<<: *master-environment, LEIBRIX_CLUSTER_NAME: master-3}
    volumes: ["master-3:/var/lib/leibrix"]
  worker-1:
    <<: *worker
    environment: {<<: *worker-environment, LEIBRIX_CLUSTER_NAME: worker-1, LEIBRIX_CLUSTER_ADVERTISE: "worker-1:5433"}
    volumes: ["worker-1:/var/lib/leibrix"]
  worker-2:
    <<: *worker
    environment: {<<: *worker-environment, LEIBRIX_CLUSTER_NAME: worker-2, LEIBRIX_CLUSTER_ADVERTISE: "worker-2:5433"}
    volumes: ["worker-2:/var/lib/leibrix"]
  gateway:
    <<: *node
    command: [gateway]
    environment:
      <<: *environment
      LEIBRIX_PG: 0.0.0.0:5433
      LEIBRIX_TLS_ALLOW_PLAINTEXT: "true"
    ports: ["127.0.0.1:5433:5433", "127.0.0.1:8080:8080"]
    mem_limit: 1g
    stop_grace_period: 45s
    depends_on: [worker-1, worker-2]

secrets:
  admin-password:
    environment: ADMIN_PASSWORD

volumes:
  master-1:
  master-2:
  master-3:
  worker-1:
  worker-2:
