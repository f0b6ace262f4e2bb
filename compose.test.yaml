# The tests apply this on top of compose.yaml, for machines whose Docker engine has no outbound network or registry.
# additional_contexts: the program under test replaces the Dockerfile's build stage, so it is not compiled again.
# build.network host: the build reaches the package registries through the host's network.
# SHARDSTORE_SHARDS: fewer shards shorten the tests that wait for all of them to move.
# dns 127.0.0.1: looking up a stopped node fails immediately, as it does with a working resolver.
# healthcheck: each check starts a process, whose CPU the other tests need.
x-test: &test
  healthcheck:
    interval: 60s
    start_period: 120s
    start_interval: 3s
  environment:
    SHARDSTORE_SHARDS: 12
  dns: 127.0.0.1
  build:
    network: host
    additional_contexts:
      build: ${BUILD_STAGE:?set it to a directory that has the published program in app/}
services:
  n1: *test
  n2: *test
  n3: *test
  n4: *test
