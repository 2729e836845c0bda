#!/bin/sh
# Entrypoint of the Docker image. As in the official Redis image, options or a .conf file are passed
# to the server, and anything else is run as a command.
case ${1:-} in
  '' | -* | *.conf) set -- redis-server "$@" ;;
esac
# Turn protected mode off unless the command mentions it. It would reject every client that connects
# through a published port, and unpublished ports are not exposed outside the container's network.
case "$*" in
  *protected-mode*) ;;
  redis-server* | respd*) set -- "$@" --protected-mode no ;;
esac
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
