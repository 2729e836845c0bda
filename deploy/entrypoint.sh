#!/bin/sh
# As in the official image of Redis: a file or options are the server's, anything else is a command.
case ${1:-} in
  '' | -* | *.conf) set -- redis-server "$@" ;;
esac
# A container's ports are closed until they are published; protected mode would refuse all who come then.
case "$*" in
  *protected-mode*) ;;
  redis-server* | respd*) set -- "$@" --protected-mode no ;;
esac
# Node's heap is at most 4 GiB by default. Let it take the container's memory, unless a limit is given.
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
