# Build: docker build -t respd .
# Run:   docker run -p 6379:6379 -v data:/data respd
# See docs/containers.md.
FROM node:24-slim AS build
WORKDIR /src
COPY . .
RUN npm ci && npm pack --pack-destination /

FROM node:24-slim
COPY --from=build /respd-*.tgz /
RUN npm install --global /respd-*.tgz && rm /respd-*.tgz \
  && for name in server sentinel cli check-aof check-rdb; do ln -s respd /usr/local/bin/redis-$name; done \
  && for name in server sentinel cli; do ln -s respd /usr/local/bin/valkey-$name; done \
  && install -d -o node -g node /data
COPY deploy/entrypoint.sh /usr/local/bin/
# Protected mode would reject every client that comes through a published port or from another container.
ENV RESPD_DEFAULT_PROTECTED_MODE=no
WORKDIR /data
VOLUME /data
EXPOSE 6379
ENTRYPOINT ["entrypoint.sh"]
