# A cluster of three masters and three replicas for development, on 127.0.0.1:7001 to 7006:
#
#   docker compose -f deploy/compose.cluster.yaml up
#
# The nodes share one network namespace, so the addresses in their redirections are valid on the
# host too. To use the cluster from another container, give it `network_mode: service:node-1`.
name: respd-cluster

x-node: &node
  image: respd
  pull_policy: never
  environment:
    REDIS_ARGS: --cluster-enabled yes --cluster-announce-ip 127.0.0.1 --appendonly yes

services:
  node-1:
    <<: *node
    build: ..
    command: --port 7001
    ports: ['127.0.0.1:7001-7006:7001-7006']
    volumes: ['node-1:/data']
  node-2:
    <<: *node
    command: --port 7002
    network_mode: service:node-1
    volumes: ['node-2:/data']
  node-3:
    <<: *node
    command: --port 7003
    network_mode: service:node-1
    volumes: ['node-3:/data']
  node-4:
    <<: *node
    command: --port 7004
    network_mode: service:node-1
    volumes: ['node-4:/data']
  node-5:
    <<: *node
    command: --port 7005
    network_mode: service:node-1
    volumes: ['node-5:/data']
  node-6:
    <<: *node
    command: --port 7006
    network_mode: service:node-1
    volumes: ['node-6:/data']

  # Creates the cluster on the first start, and exits.
  create:
    image: respd
    pull_policy: never
    network_mode: service:node-1
    depends_on: [node-2, node-3, node-4, node-5, node-6]
    command:
      - sh
      - -c
      - |
        for port in 7001 7002 7003 7004 7005 7006; do
          until redis-cli -p $$port PING 2>/dev/null | grep -q PONG; do sleep 0.2; done
          nodes="$$nodes 127.0.0.1:$$port"
        done
        redis-cli -p 7001 CLUSTER INFO | grep -q cluster_slots_assigned:0 || exit 0
        redis-cli --cluster create $$nodes --cluster-replicas 1 --cluster-yes

volumes:
  node-1:
  node-2:
  node-3:
  node-4:
  node-5:
  node-6:
