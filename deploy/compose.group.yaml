# A synchronous group: three members that elect their master. Start it with a password of your own:
#
#   export RESPD_PASSWORD=...
#   docker compose -f deploy/compose.group.yaml up --wait
#
# Containers in its network reach the master at redis://:PASSWORD@respd:6379, through any member.
# The host reaches it at 127.0.0.1:6379, while member-1 runs. See docs/containers.md.
name: respd-group

x-member: &member
  image: respd
  pull_policy: never
  # Port 6379 leads to the master. Port 6380 is this server, for the other members and for you.
  command: >-
    --synchronous-members member-1 member-2 member-3 --synchronous-port 6379 --port 6380
    --requirepass-file /run/secrets/password
  secrets: [password]
  networks:
    default:
      aliases: [respd]
  restart: unless-stopped
  # A member hands over and saves before it exits.
  stop_grace_period: 2m
  # Healthy while it serves or acknowledges. Docker does not restart an unhealthy container.
  healthcheck:
    test: REDISCLI_AUTH="$$(cat /run/secrets/password)" redis-cli -p 6380 INFO replication | grep -q group_in_service:1
    interval: 5s
    start_period: 10m

services:
  member-1:
    <<: *member
    build: ..
    ports: ['127.0.0.1:6379:6379']
    volumes: ['member-1:/data']
  member-2:
    <<: *member
    volumes: ['member-2:/data']
  member-3:
    <<: *member
    volumes: ['member-3:/data']

secrets:
  password:
    environment: RESPD_PASSWORD

volumes:
  member-1:
  member-2:
  member-3:
