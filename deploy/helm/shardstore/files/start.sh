#!/bin/sh
# The command of a node's container. /tmp survives a restart of the container, but not the Pod.
set -eu

secrets=/run/secrets/shardstore

# Probes and DNS use the Pod's primary address, which may be an IPv6 address.
case ${POD_IP:-} in *:*)
  for setting in LISTEN PEER_LISTEN ADMIN_LISTEN TLS_LISTEN STANDALONE_LISTEN STANDALONE_TLS_LISTEN; do
    address=$(printenv "SHARDSTORE_$setting") || continue
    case $address in 0.0.0.0:*) export "SHARDSTORE_$setting=[::]:${address##*:}" ;; esac
  done
  ;;
esac

# A Pod whose volume is empty rejoins through any of the first five, and replaces the node that it was before.
{
  echo "$INITIAL_HOSTS" | tr , '\n'
  for ordinal in 3 4; do
    echo "${INITIAL_HOSTS%%,*}" | sed -n "s/^\([^.]*\)-0\./\1-$ordinal./p"
  done
} | sed 's/$/:8001/' >/tmp/members
export SHARDSTORE_REJOIN_VIA=file:/tmp/members

# The first three Pods bootstrap the cluster, and later ones join it.
case ",$INITIAL_HOSTS," in
  *",$SHARDSTORE_PEER_ANNOUNCE_HOST,"*)
    SHARDSTORE_JOIN="$(echo "$INITIAL_HOSTS" | sed 's/,/:7101,/g'):7101"
    export SHARDSTORE_JOIN
    ;;
  *) export SHARDSTORE_JOIN_EXISTING=file:/tmp/members ;;
esac
# A new Pod may get the volume of a removed node. The Pod in which that node was removed must not join again.
if [ ! -e /tmp/started ]; then export SHARDSTORE_REJOIN=yes; fi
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
if [ -n "${STANDBY_OF:-}" ]; then
  export SHARDSTORE_STANDBY_OF="$STANDBY_OF"
  if [ "$STANDBY_ENCRYPTED" = true ]; then
    export SHARDSTORE_STANDBY_KEY_FILE="$secrets/backup.key"
  fi
fi
exec dotnet /app/shardstore.dll node
