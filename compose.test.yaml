# The tests apply this on top of compose.yaml, for machines whose Docker engine has no outbound network or registry.
# build.network host: the build reaches the package registries through the host's network.
# PRECOMPILE: the other cluster tests already run the precompiled program.
# SHARDSTORE_SHARDS: fewer shards shorten the tests that wait for all of them to move.
# dns 127.0.0.1: looking up a stopped node fails immediately, as it does with a working resolver.
# healthcheck: without precompilation, each health check needs seconds of CPU that the nodes lack.
x-test: &test
  healthcheck:
    interval: 60s
    start_period: 120s
    start_interval: 5s
  environment:
    SHARDSTORE_SHARDS: 12
  dns: 127.0.0.1
  build:
    network: host
    args:
      PRECOMPILE: "false"
services:
  n1: *test
  n2: *test
  n3: *test
  n4: *test
