#!/bin/sh
# The command of a node's container. /tmp survives a restart of the container, but not the Pod.
set -eu

secrets=/run/secrets/shardstore

# The first three Pods bootstrap the cluster, and later ones join it through any of those three.
case ",$INITIAL_HOSTS," in
  *",$SHARDSTORE_PEER_ANNOUNCE_HOST,"*)
    SHARDSTORE_JOIN="$(echo "$INITIAL_HOSTS" | sed 's/,/:7101,/g'):7101"
    export SHARDSTORE_JOIN
    ;;
  *)
    echo "$INITIAL_HOSTS" | tr , '\n' | sed 's/$/:8001/' >/tmp/members
    export SHARDSTORE_JOIN_EXISTING=file:/tmp/members
    # A new Pod may get the volume of a removed node. The Pod in which that node was removed must not join again.
    if [ ! -e /tmp/started ]; then export SHARDSTORE_REJOIN=yes; fi
    ;;
esac
touch /tmp/started
rm -f /tmp/stopping

{
  printf 'user %s on >%s +admin|view\n' "$(cat "$secrets/metrics-username")" "$(cat "$secrets/metrics-password")"
  if [ -e "$secrets/users.acl" ]; then cat "$secrets/users.acl"; fi
} >/tmp/users
export SHARDSTORE_USERS_FILE=/tmp/users

ctl() { dotnet /app/shardstore.dll ctl "$@" >/dev/null; }

retry() {
  pause=5
  until sleep "$pause" && "$@"; do pause=$((pause < 300 ? 2 * pause : pause)); done
}

# The marker and the lock keep this from ending the next maintenance, if the Pod is stopped soon after it started.
end_maintenance() (
  flock 9
  [ -e /tmp/stopping ] || ctl maintenance "$SHARDSTORE_ID" --end
) 9>/tmp/maintenance.lock

retry end_maintenance &
if [ "${SHARDSTORE_ID##*-}" = 0 ]; then
  retry ctl scale --mode "$SCALING_MODE" --min-nodes "$SCALING_MIN" --max-nodes "$SCALING_MAX" &
fi
if [ -n "$BACKUP_TO" ]; then
  export SHARDSTORE_BACKUP_TO="$BACKUP_TO" SHARDSTORE_BACKUP_RETENTION="$BACKUP_RETENTION"
  # If backup.keySecret lacks the key, the node raises an alert instead of starting an unencrypted backup.
  if [ -n "${BACKUP_KEY_SECRET:-}" ] || [ -e "$secrets/backup.key" ]; then
    export SHARDSTORE_BACKUP_KEY_FILE="$secrets/backup.key"
  fi
fi
exec dotnet /app/shardstore.dll node
