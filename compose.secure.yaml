# Adds TLS on all ports and a password, both generated at the first start:
#   docker compose -f compose.yaml -f compose.secure.yaml up -d --wait
#   docker compose cp n1:/run/secrets/ca.crt .
#   export REDISCLI_AUTH=$(docker compose exec n1 cat /run/secrets/password)
#   redis-cli --tls --cacert ca.crt              # the standalone port; add -c -p 7001 for the cluster port
# Each later "up" renews the certificates, which the nodes reload without a restart. To use your own files, give each
# service Compose secrets with the same names: password, ca.crt, n1.crt and n1.key.
x-node: &node
  depends_on:
    secrets:
      condition: service_completed_successfully
x-environment: &environment
  SHARDSTORE_ALLOW_REMOTE: "no"
  # These equal the plaintext addresses, so there are no plaintext ports.
  SHARDSTORE_TLS_LISTEN: 0.0.0.0:7001
  SHARDSTORE_STANDALONE_TLS_LISTEN: 0.0.0.0:6380
  SHARDSTORE_TLS_AUTH_CLIENTS: "no"
  SHARDSTORE_TLS_PEERS: "yes"
  SHARDSTORE_TLS_ADMIN: "yes"
  SHARDSTORE_TLS_CA_FILE: /run/secrets/ca.crt
  SHARDSTORE_PASSWORD_FILE: /run/secrets/password
services:
  # Only this service has the CA's key, because whoever has it can issue certificates.
  secrets:
    image: shardstore:dev
    pull_policy: never
    network_mode: none
    healthcheck:
      disable: true
    entrypoint: ["sh", "-ceu"]
    command:
      - |
        cd /data
        umask 077
        dotnet /app/shardstore.dll certs --to . \
          --nodes n1=localhost/127.0.0.1,n2=localhost/127.0.0.1,n3=localhost/127.0.0.1,n4=localhost/127.0.0.1
        [ -s password ] || head -c 24 /dev/urandom | base64 | tr -d +/ > password
        cp ca.crt n?.crt n?.key password /run/secrets
    volumes: ["authority:/data", "secrets:/run/secrets"]
  n1:
    <<: *node
    environment:
      <<: *environment
      SHARDSTORE_TLS_ANNOUNCE_PORT: ${N1_PORT:-7001}
      SHARDSTORE_TLS_CERT_FILE: /run/secrets/n1.crt
      SHARDSTORE_TLS_KEY_FILE: /run/secrets/n1.key
    volumes: ["secrets:/run/secrets:ro"]
  n2:
    <<: *node
    environment:
      <<: *environment
      SHARDSTORE_TLS_ANNOUNCE_PORT: ${N2_PORT:-7002}
      SHARDSTORE_TLS_CERT_FILE: /run/secrets/n2.crt
      SHARDSTORE_TLS_KEY_FILE: /run/secrets/n2.key
    volumes: ["secrets:/run/secrets:ro"]
  n3:
    <<: *node
    environment:
      <<: *environment
      SHARDSTORE_TLS_ANNOUNCE_PORT: ${N3_PORT:-7003}
      SHARDSTORE_TLS_CERT_FILE: /run/secrets/n3.crt
      SHARDSTORE_TLS_KEY_FILE: /run/secrets/n3.key
    volumes: ["secrets:/run/secrets:ro"]
  n4:
    <<: *node
    environment:
      <<: *environment
      SHARDSTORE_TLS_ANNOUNCE_PORT: ${N4_PORT:-7004}
      SHARDSTORE_TLS_CERT_FILE: /run/secrets/n4.crt
      SHARDSTORE_TLS_KEY_FILE: /run/secrets/n4.key
    volumes: ["secrets:/run/secrets:ro"]
volumes:
  authority:
  secrets:
