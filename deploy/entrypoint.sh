#!/bin/sh
# Entrypoint of the container image. As in the official Redis image, options or a .conf file are
# passed to the server, and anything else is run as a command. A server that is started as root
# takes over its files and then runs as an unprivileged user. See docs/containers.md.
user=${RESPD_USER:-node}
data=${RESPD_DATA_DIR:-/data}
export RESPD_DEFAULT_PROTECTED_MODE="${RESPD_DEFAULT_PROTECTED_MODE:-no}"
# Variables with options are split at whitespace, but a * in them is not a file pattern.
set -f

warn() {
  echo "entrypoint: $*" >&2
}

# Makes $1 (USER or USER:GROUP) the server's user, if switching to it works. A uid without an account is also its own gid.
choose_user() {
  name=${1%%:*}
  case $1 in
    *:*) gid=${1#*:} ;;
    *) gid=$(id -g "$name" 2>/dev/null) || gid=$name ;;
  esac
  switch="setpriv --reuid $name --regid $gid --clear-groups"
  $switch true 2>/dev/null && user=$name group=$gid as_user=$switch
}

# Gives a directory and everything in it to the user.
take_over() {
  [ -d "$1" ] || return 0
  find "$1" ! -user "$user" -exec chown -h "$user:$group" {} + && return
  warn "not all files in $1 could be given to the user $user"
  return 1
}

# For a directory that could not be taken over. Its owner could not read files that the user has written there.
fall_back_to_owner() {
  owner=$(stat -c %u "$1")
  if [ -z "${RESPD_USER:-}" ] && [ "$owner" != 0 ] && [ -z "$(find "$1" -user "$user" -print -quit)" ]; then
    choose_user "$owner" && warn "the server runs as the user $owner, who owns $1"
  fi
}

# Succeeds if each entry of the directory $1 passes the tests of find that follow it.
holds_only() {
  directory=$1
  shift
  [ -z "$(find "$directory" -mindepth 1 -maxdepth 1 ! \( "$@" \) -print -quit)" ]
}

# Gives the user each file in and below $1 that it cannot read or, if $2 is w, write. Links are skipped.
grant() {
  # shellcheck disable=SC2086
  find "$1" \( -type f -o -type d \) ! -exec $as_user test -r {} -a "-$2" {} \; \
    \( -exec chown -h "$user:$group" {} \; -exec chmod "u+r$2X" {} \; -o -print \) |
    while read -r path; do warn "$path could not be given to the user $user"; done
}

# Outside the data directories, only a directory that has nothing but the server's files is changed.
prepare_files() {
  directory=${stack_data:-$data}
  take_over "$directory" || fall_back_to_owner "$directory"
  [ "$directory" = "$data" ] || take_over "$data"
  if [ "$role" = server ] && holds_only . -name '*.rdb' -o -name appendonlydir; then
    grant . w
  fi
  if [ -f "$file" ] && holds_only "$(dirname "$file")" -samefile "$file"; then
    # A Sentinel rewrites its file.
    [ "$role" = sentinel ] && access=w || access=r
    grant "$(dirname "$file")" "$access"
  fi
}

# Prints the memory limits in bytes that apply to this process, by the rules of machine-memory.ts.
memory_limits() {
  [ -r /proc/$$/cgroup ] || return 0
  while IFS=: read -r _ controllers cgroup; do
    case ,$controllers, in
      ,,) root=/sys/fs/cgroup limit=memory.max ;;
      *,memory,*) root=/sys/fs/cgroup/memory limit=memory.limit_in_bytes ;;
      *) continue ;;
    esac
    while :; do
      grep -sx '[0-9]*' "$root$cgroup/$limit"
      grep -s '^hierarchical_memory_limit ' "$root$cgroup/memory.stat" | cut -d ' ' -f 2
      [ -n "$cgroup" ] || break
      cgroup=${cgroup%/*}
    done
  done < /proc/$$/cgroup
}

case ${1:-} in
  '' | -* | *.conf) set -- redis-server "$@" ;;
  redis-stack-server) shift && set -- redis-server "$@" ;;
esac

# The role of the command: server, sentinel, tool (one of respd's), or other.
case ${1##*/} in
  redis-server | valkey-server | redis-stack-server) role=server ;;
  redis-sentinel | valkey-sentinel | respd-sentinel) role=sentinel ;;
  respd) case ${2:-} in cli | cluster | doctor) role=tool ;; *) role=server ;; esac ;;
  redis-cli | valkey-cli | respd-cli | redis-check-* | valkey-check-* | respd-check-*) role=tool ;;
  *) role=other ;;
esac
if [ "$role" = server ] || [ "$role" = sentinel ]; then
  for argument; do
    [ "$argument" = --sentinel ] && role=sentinel
  done
  case ${2:-} in -v | --version | -h | --help) role=tool ;; esac
fi

# Valkey's variable goes last, and so takes precedence. Another program gets it too, because it may
# pass its arguments on to a server. The last arguments of `respd run` belong to its command.
if [ "$role" != tool ] && [ "${1##*/} ${2:-}" != 'respd run' ]; then
  # shellcheck disable=SC2086
  set -- "$@" ${VALKEY_EXTRA_FLAGS:-}
fi

file='' stack_data=''
case ${2:--} in -*) ;; *) file=$2 ;; esac

# Redis Stack's variables and configuration file. The variables go between the file and the
# command's own options, which therefore take precedence.
if [ "$role" = server ]; then
  program=$1 foreground=''
  shift
  if [ -n "$file" ]; then
    shift
  elif [ -f /redis-stack.conf ]; then
    file=/redis-stack.conf foreground='--daemonize no'
  fi
  # A shared .env file often has a path of the host under this name.
  case ${REDIS_DATA_DIR:-} in /*) [ -d "$REDIS_DATA_DIR" ] && stack_data=$REDIS_DATA_DIR ;; esac
  [ "$stack_data" = "${REDIS_DATA_DIR:-}" ] ||
    warn "REDIS_DATA_DIR is ignored: $REDIS_DATA_DIR is not the absolute path of a directory in the container"
  # shellcheck disable=SC2086
  set -- "$program" ${file:+"$file"} $foreground ${stack_data:+--dir "$stack_data"} \
    ${REDISEARCH_ARGS:+--loadmodule redisearch.so $REDISEARCH_ARGS} \
    ${REDISJSON_ARGS:+--loadmodule rejson.so $REDISJSON_ARGS} \
    ${REDISTIMESERIES_ARGS:+--loadmodule redistimeseries.so $REDISTIMESERIES_ARGS} \
    ${REDISBLOOM_ARGS:+--loadmodule redisbloom.so $REDISBLOOM_ARGS} \
    ${REDIS_ARGS:-} "$@"
fi

if [ "$role" = server ] || [ "$role" = sentinel ]; then
  # Keep the data files private, unless the container was given a umask of its own.
  [ "$(umask)" = 0022 ] && umask 0077
  if [ "$(id -u)" != 0 ]; then
    [ "$role" = sentinel ] || [ -w "${stack_data:-.}" ] ||
      warn "the user $(id -u) cannot write to ${stack_data:-$PWD}, so no data can be saved there"
  elif [ -z "${SKIP_DROP_PRIVS:-}" ]; then
    if choose_user "$user"; then
      [ -n "${SKIP_FIX_PERMS:-}" ] || prepare_files
      # shellcheck disable=SC2086
      set -- $as_user "$@"
    else
      warn "cannot switch to the user $user, so the server runs as root"
    fi
  fi
fi

# Node.js limits its heap to at most 4 GiB by default. Unless NODE_OPTIONS sets a limit, raise it to the
# machine's memory or the container's cgroup limit, whichever is lower.
case ${NODE_OPTIONS:-} in
  *--max[-_]old[-_]space[-_]size* | *--max[-_]heap[-_]size*) ;;
  *)
    read -r _ kib _ < /proc/meminfo
    bytes=$({ echo $((kib * 1024)) && memory_limits; } | sort -n | head -n 1)
    export NODE_OPTIONS="${NODE_OPTIONS:+$NODE_OPTIONS }--max-old-space-size=$((bytes / 1048576))"
    ;;
esac
exec "$@"
