# Build: docker build -t respd .
# Run:   docker run -p 6379:6379 -v data:/data respd
# See docs/operations.md for the differences from the official Redis image.
FROM node:20-slim AS build
WORKDIR /src
COPY . .
RUN npm ci && npm pack --pack-destination /

FROM node:20-slim
COPY --from=build /respd-*.tgz /
RUN npm install --global /respd-*.tgz && rm /respd-*.tgz \
  && for name in server sentinel check-aof check-rdb; do ln -s respd /usr/local/bin/redis-$name; done \
  && install -d -o node -g node /data
COPY deploy/entrypoint.sh /usr/local/bin/
USER node
WORKDIR /data
VOLUME /data
EXPOSE 6379
ENTRYPOINT ["entrypoint.sh"]
