# Build: docker build -t respd .
# Run:   docker run -p 6379:6379 -v data:/data respd
# See docs/containers.md.
FROM node:26-slim AS build
WORKDIR /src
COPY . .
RUN npm ci && npm pack --pack-destination /

FROM node:26-slim
COPY --from=build /respd-*.tgz /
RUN npm install --global /respd-*.tgz && rm /respd-*.tgz \
  && for name in server stack-server sentinel cli check-aof check-rdb; do ln -s respd /usr/local/bin/redis-$name; done \
  && for name in server sentinel cli check-aof check-rdb; do ln -s respd /usr/local/bin/valkey-$name; done
# redis and valkey are other names of the user node, so a file that is given to one belongs to all three.
# Any user that the container is started as can write to a new volume.
RUN for name in redis valkey; do \
    groupadd --non-unique --gid 1000 $name \
    && useradd --non-unique --uid 1000 --gid $name --no-create-home --home-dir /home/node $name || exit; \
  done \
  && install -d -o node -g node -m 1777 /data /run/valkey
# Copies and not links, because a script that replaces one of them may call another.
COPY deploy/entrypoint.sh /usr/local/bin/docker-entrypoint.sh
COPY deploy/entrypoint.sh /usr/local/bin/entrypoint.sh
COPY deploy/entrypoint.sh /entrypoint.sh
# Protected mode would reject every client that comes through a published port or from another container.
ENV RESPD_DEFAULT_PROTECTED_MODE=no
WORKDIR /data
VOLUME /data
EXPOSE 6379
ENTRYPOINT ["entrypoint.sh"]
