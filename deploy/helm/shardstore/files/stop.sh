#!/bin/sh
# The preStop hook waits until stopping this node keeps every quorum, transfers its leaderships, and suspends the
# repair of its replicas while the Pod is rescheduled. A hook cannot veto a stop, so each step has a time limit.
touch /tmp/stopping
timeout 90 dotnet /app/shardstore.dll ctl can-stop "$SHARDSTORE_ID" --watch
timeout 20 flock /tmp/maintenance.lock \
  dotnet /app/shardstore.dll ctl maintenance "$SHARDSTORE_ID" --minutes 15 --watch
# The Service needs a moment to stop sending new clients here.
sleep 5
