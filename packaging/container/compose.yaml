# A three-node cluster on one machine, for development; see docs/containers.md.
#   packaging/build-release.sh
#   docker compose -f packaging/container/compose.yaml up --build --wait
name: grey

x-node: &node
  build:
    context: ../..
    dockerfile: packaging/container/Containerfile
    args:
      BASE_IMAGE: ${BASE_IMAGE:-debian:12-slim}
  restart: unless-stopped
  # A graceful shutdown transfers leadership and drains clients for up to a minute.
  stop_grace_period: 90s
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  ulimits:
    nofile: 262144

x-environment: &environment
  GREY_BOOTSTRAP_PEERS: node-1:9080,node-2:9080,node-3:9080
  GREY_SHARDS: ${GREY_SHARDS:-32}
  GREY_LOOPS: "1"
  GREY_MEMORY: 512MiB
  # Prevents DNS rebinding through the published ports. IP addresses and localhost always work.
  GREY_HTTP_HOSTS: node-1,node-2,node-3

# TLS is off, and so is access control until you enable it, so the ports are published on loopback only.
services:
  node-1:
    <<: *node
    environment: {<<: *environment, GREY_NODE_ID: node-1}
    ports: ["127.0.0.1:8081:8080"]
    volumes: ["node-1:/var/lib/grey"]
  node-2:
    <<: *node
    environment: {<<: *environment, GREY_NODE_ID: node-2}
    ports: ["127.0.0.1:8082:8080"]
    volumes: ["node-2:/var/lib/grey"]
  node-3:
    <<: *node
    environment: {<<: *environment, GREY_NODE_ID: node-3}
    ports: ["127.0.0.1:8083:8080"]
    volumes: ["node-3:/var/lib/grey"]

volumes:
  node-1:
  node-2:
  node-3:
