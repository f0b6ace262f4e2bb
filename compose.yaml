# Three nodes on this machine:  docker compose up -d --wait   then  redis-cli  or  http://127.0.0.1:8001/
# A fourth node:                docker compose up -d --wait n4
# Stop all four:                docker compose --profile grow down
# Any Redis client can use the standalone ports, 6379 to 6381. Cluster clients use 7001 to 7003. If a port is taken, set
# N1_STANDALONE_PORT, N1_PORT, N1_ADMIN_PORT and so on.
# There is no TLS and no password; compose.secure.yaml adds both.
# Nodes connect to each other by service name (peer-announce-host). Clients on the host are redirected to 127.0.0.1 and
# the published ports (announce-*). Clients inside this network can use the standalone port n1:6380. For cluster clients
# there, set SHARDSTORE_ANNOUNCE_HOST to the service name and remove the announced ports.
name: shardstore
x-node: &node
  image: shardstore:dev
  build: .
  init: true
  restart: unless-stopped
  stop_grace_period: 30s
x-environment: &environment
  SHARDSTORE_JOIN: n1:7101,n2:7101,n3:7101
  SHARDSTORE_ANNOUNCE_HOST: 127.0.0.1
  SHARDSTORE_STANDALONE_LISTEN: 0.0.0.0:6380
services:
  n1:
    <<: *node
    environment:
      <<: *environment
      SHARDSTORE_ID: n1
      SHARDSTORE_PEER_ANNOUNCE_HOST: n1
      SHARDSTORE_ANNOUNCE_PORT: ${N1_PORT:-7001}
      SHARDSTORE_ANNOUNCE_ADMIN_PORT: ${N1_ADMIN_PORT:-8001}
    ports:
      - "127.0.0.1:${N1_STANDALONE_PORT:-6379}:6380"
      - "127.0.0.1:${N1_PORT:-7001}:7001"
      - "127.0.0.1:${N1_ADMIN_PORT:-8001}:8001"
    volumes: ["n1-data:/data"]
  n2:
    <<: *node
    environment:
      <<: *environment
      SHARDSTORE_ID: n2
      SHARDSTORE_PEER_ANNOUNCE_HOST: n2
      SHARDSTORE_ANNOUNCE_PORT: ${N2_PORT:-7002}
      SHARDSTORE_ANNOUNCE_ADMIN_PORT: ${N2_ADMIN_PORT:-8002}
    ports:
      - "127.0.0.1:${N2_STANDALONE_PORT:-6380}:6380"
      - "127.0.0.1:${N2_PORT:-7002}:7001"
      - "127.0.0.1:${N2_ADMIN_PORT:-8002}:8001"
    volumes: ["n2-data:/data"]
  n3:
    <<: *node
    environment:
      <<: *environment
      SHARDSTORE_ID: n3
      SHARDSTORE_PEER_ANNOUNCE_HOST: n3
      SHARDSTORE_ANNOUNCE_PORT: ${N3_PORT:-7003}
      SHARDSTORE_ANNOUNCE_ADMIN_PORT: ${N3_ADMIN_PORT:-8003}
    ports:
      - "127.0.0.1:${N3_STANDALONE_PORT:-6381}:6380"
      - "127.0.0.1:${N3_PORT:-7003}:7001"
      - "127.0.0.1:${N3_ADMIN_PORT:-8003}:8001"
    volumes: ["n3-data:/data"]
  # It starts only when it is named or its profile is enabled. The cluster then moves a share of the shards to it.
  n4:
    <<: *node
    profiles: ["grow"]
    environment:
      # Any running member will do. It is needed only for the first start.
      SHARDSTORE_JOIN_EXISTING: ${N4_JOIN_EXISTING:-n1:8001}
      SHARDSTORE_ANNOUNCE_HOST: 127.0.0.1
      SHARDSTORE_STANDALONE_LISTEN: 0.0.0.0:6380
      SHARDSTORE_ID: n4
      SHARDSTORE_PEER_ANNOUNCE_HOST: n4
      SHARDSTORE_ANNOUNCE_PORT: ${N4_PORT:-7004}
      SHARDSTORE_ANNOUNCE_ADMIN_PORT: ${N4_ADMIN_PORT:-8004}
    ports:
      - "127.0.0.1:${N4_STANDALONE_PORT:-6382}:6380"
      - "127.0.0.1:${N4_PORT:-7004}:7001"
      - "127.0.0.1:${N4_ADMIN_PORT:-8004}:8001"
    volumes: ["n4-data:/data"]
volumes:
  n1-data:
  n2-data:
  n3-data:
  n4-data:
