# Build:        docker build -t shardstore .
# One node:     docker run -p 127.0.0.1:6379:6379 shardstore
# Three nodes:  docker compose up -d --wait
FROM mcr.microsoft.com/dotnet/sdk:11.0 AS build
WORKDIR /source
COPY Directory.Build.props Directory.Packages.props global.json ./
COPY src/Package.props src/
COPY src/ReadyToRun.targets src/
COPY src/Balancer/ShardStore.Balancer.csproj src/Balancer/
COPY src/Client/ShardStore.Client.csproj src/Client/
COPY src/Cli/ShardStore.Cli.csproj src/Cli/
COPY src/Engine/ShardStore.Engine.csproj src/Engine/
COPY src/Node/ShardStore.Node.csproj src/Node/
COPY src/Raft/ShardStore.Raft.csproj src/Raft/
COPY src/Lua/ShardStore.Lua.csproj src/Lua/
COPY src/Resp/ShardStore.Resp.csproj src/Resp/
COPY src/Storage/ShardStore.Storage.csproj src/Storage/
RUN --mount=type=cache,target=/root/.nuget/packages dotnet restore src/Cli
COPY . .
# Without precompilation the build is faster, but a node is slower in its first minutes.
ARG PRECOMPILE=true
RUN --mount=type=cache,target=/root/.nuget/packages \
    dotnet publish src/Cli -c Release -o /app --no-restore -p:UseAppHost=false -p:RunAnalyzers=false \
    -p:Precompile="$PRECOMPILE"

FROM mcr.microsoft.com/dotnet/aspnet:11.0
# libstdc++: ONNX Runtime. tzdata: time zones of usage profiles. redis-tools: Testcontainers runs redis-cli.
RUN apt-get update \
 && apt-get install -y --no-install-recommends libstdc++6 redis-tools tzdata \
 && rm -rf /var/lib/apt/lists/*
# A new volume inherits the directory's owner, so the owner must be set before VOLUME.
RUN mkdir -p /data /run/secrets && chown "$APP_UID:$APP_UID" /data /run/secrets
VOLUME /data
COPY --chmod=755 deploy/docker/shardstore /usr/bin/
RUN ln -s shardstore /usr/bin/redis-server
WORKDIR /app
COPY --from=build /app .
USER $APP_UID
# The node listens on all addresses of the container, so access depends on where you publish the ports. Unless you add
# TLS and a password, as compose.secure.yaml does, publish them only on a loopback or private address.
ENV SHARDSTORE_DIR=/data \
    SHARDSTORE_LISTEN=0.0.0.0:7001 \
    SHARDSTORE_PEER_LISTEN=0.0.0.0:7101 \
    SHARDSTORE_ADMIN_LISTEN=0.0.0.0:8001 \
    SHARDSTORE_ALLOW_REMOTE=true
EXPOSE 7001 7101 8001 6380
# The standalone port of redis-server.
EXPOSE 6379
# The image has neither curl nor wget, so the check uses `ctl health`. It covers only this node. Use `ctl status` or
# /readyz to find out whether other nodes are down. An earlier first check would take CPU from the starting node.
HEALTHCHECK --interval=10s --timeout=10s --start-period=60s --start-interval=3s --retries=3 \
  CMD ["dotnet", "/app/shardstore.dll", "ctl", "health", "--admin", "http://127.0.0.1:8001"]
STOPSIGNAL SIGTERM
# Without a command, it runs `node` if it is configured as one, and otherwise `redis-server`.
ENTRYPOINT ["/usr/bin/shardstore"]
