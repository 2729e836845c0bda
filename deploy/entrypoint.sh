#!/bin/sh
# Entrypoint of the container image. As in the official Redis image, options or a .conf file are
# passed to the server, and anything else is run as a command. A server that is started as root
# takes over the data directory and then runs as an unprivileged user. See docs/containers.md.
user=${RESPD_USER:-node}
data=${RESPD_DATA_DIR:-/data}
export RESPD_DEFAULT_PROTECTED_MODE="${RESPD_DEFAULT_PROTECTED_MODE:-no}"

case ${1:-} in
  '' | -* | *.conf) set -- redis-server "$@" ;;
  redis-stack-server) shift && set -- redis-server "$@" ;;
esac

# The role of the command: server, sentinel, or empty for any other program.
role=
case ${1##*/} in
  redis-server | valkey-server) role=server ;;
  redis-sentinel | valkey-sentinel | respd-sentinel) role=sentinel ;;
  respd) case ${2:-} in cli | cluster | doctor) ;; *) role=server ;; esac ;;
esac
for argument; do
  case $argument in
    --sentinel) role=${role:+sentinel} ;;
    -v | --version | -h | --help) [ "$argument" = "$2" ] && role= ;;
  esac
done

# Redis Stack's variables and configuration file. The variables are split at whitespace, and go
# between the file and the command's own options, which therefore take precedence.
if [ "$role" = server ]; then
  program=$1 file=
  shift
  case ${1:--} in
    -*) [ -f /redis-stack.conf ] && file=/redis-stack.conf ;;
    *) file=$1 && shift ;;
  esac
  set -f
  # shellcheck disable=SC2086
  set -- "$program" ${file:+"$file"} \
    ${REDISEARCH_ARGS:+--loadmodule redisearch.so $REDISEARCH_ARGS} \
    ${REDISJSON_ARGS:+--loadmodule rejson.so $REDISJSON_ARGS} \
    ${REDISTIMESERIES_ARGS:+--loadmodule redistimeseries.so $REDISTIMESERIES_ARGS} \
    ${REDISBLOOM_ARGS:+--loadmodule redisbloom.so $REDISBLOOM_ARGS} \
    ${REDIS_ARGS:-} "$@"
fi

if [ -n "$role" ]; then
  # Keep the data files private, unless the container was given a umask of its own.
  [ "$(umask)" = 0022 ] && umask 0077
  if [ "$(id -u)" = 0 ] && [ -z "${SKIP_DROP_PRIVS:-}" ]; then
    group=$(id -g "$user" 2>/dev/null)
    as_user="setpriv --reuid $user --regid $group --clear-groups"
    if $as_user true 2>/dev/null; then
      if [ -d "$data" ] && [ -z "${SKIP_FIX_PERMS:-}" ]; then
        find "$data" ! -user "$user" -exec chown -h "$user:$group" {} + ||
          echo "entrypoint: not all files in $data could be given to the user $user" >&2
      fi
      # shellcheck disable=SC2086
      set -- $as_user "$@"
    else
      echo "entrypoint: cannot switch to the user $user, so the server runs as root" >&2
    fi
  fi
fi

# Node.js limits its heap to at most 4 GiB by default. Unless NODE_OPTIONS sets a limit, raise it to the
# machine's memory or the container's cgroup limit, whichever is lower.
case ${NODE_OPTIONS:-} in
  *--max[-_]old[-_]space[-_]size* | *--max[-_]heap[-_]size*) ;;
  *)
    read -r _ kib _ < /proc/meminfo
    for file in /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes; do
      [ -r $file ] && read -r bytes < $file && [ "$bytes" != max ] || continue
      [ $((bytes / 1024)) -lt "$kib" ] && kib=$((bytes / 1024))
    done
    export NODE_OPTIONS="${NODE_OPTIONS:+$NODE_OPTIONS }--max-old-space-size=$((kib / 1024))"
    ;;
esac
exec "$@"
