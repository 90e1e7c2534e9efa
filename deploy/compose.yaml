# Three nodes on one host, for development. From the root of the repository:
#
#   openssl rand -hex 32 > deploy/holdfast.token && chmod 644 deploy/holdfast.token
#   docker compose -f deploy/compose.yaml up --build --wait
#
# On Windows, clone inside WSL: on a Windows drive, the file has mode 0777, which the nodes refuse.
# Native clients use 127.0.0.1:7400-7402, Redis clients 127.0.0.1:6400-6402, both with that token.

name: holdfast

x-node: &node # No shared image name: parallel builds would race for the tag.
  build:
    context: ..
    dockerfile: deploy/Dockerfile
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  secrets: [token]
  mem_limit: 1g
  # Shutdown transfers leadership and flushes the state.
  stop_grace_period: 1m
  healthcheck:
    test: [CMD, node, /opt/holdfast/health.mjs, readyz]
    interval: 5s
    timeout: 5s
    start_period: 1m

x-environment: &environment
  HOLDFAST_TOKEN_FILE: /run/secrets/token
  HOLDFAST_JOIN: n1:7400,n2:7400,n3:7400
  HOLDFAST_EXPECT: 3
  HOLDFAST_REPLACE_LOST: "true"
  HOLDFAST_REDIS: "[::]:6379"
  HOLDFAST_REDIS_SENTINEL: "[::]:26379"
  # These connections never leave the host, because the ports below are published only on loopback.
  HOLDFAST_REDIS_PLAINTEXT: "true"

services:
  n1:
    <<: *node
    environment: { <<: *environment, HOLDFAST_NAME: n1, HOLDFAST_ADVERTISE: "n1:7400" }
    volumes: ["n1:/var/lib/holdfast", "n1-tmp:/tmp", "backups:/var/lib/holdfast-backups"]
    ports: ["127.0.0.1:6400:6379", "127.0.0.1:7400:7400", "127.0.0.1:8400:8400"]
  n2:
    <<: *node
    environment: { <<: *environment, HOLDFAST_NAME: n2, HOLDFAST_ADVERTISE: "n2:7400" }
    volumes: ["n2:/var/lib/holdfast", "n2-tmp:/tmp", "backups:/var/lib/holdfast-backups"]
    ports: ["127.0.0.1:6401:6379", "127.0.0.1:7401:7400", "127.0.0.1:8401:8400"]
  n3:
    <<: *node
    environment: { <<: *environment, HOLDFAST_NAME: n3, HOLDFAST_ADVERTISE: "n3:7400" }
    volumes: ["n3:/var/lib/holdfast", "n3-tmp:/tmp", "backups:/var/lib/holdfast-backups"]
    ports: ["127.0.0.1:6402:6379", "127.0.0.1:7402:7400", "127.0.0.1:8402:8400"]

volumes:
  n1:
  n2:
  n3:
  backups:
  # Scratch space for restores. Without names, each `down` would leave these volumes behind.
  n1-tmp:
  n2-tmp:
  n3-tmp:

secrets:
  token:
    file: ./holdfast.token
