# Build from the root of the repository:
#
#   docker build -f deploy/Dockerfile -t holdfast:0.12.0 .

FROM node:24-bookworm-slim AS build
WORKDIR /source
COPY . .
RUN npm pack --pack-destination /tmp \
  && mkdir /package \
  && tar -xzf /tmp/holdfast-*.tgz -C /package --strip-components=1

# The runtime image omits npm: it is smaller and needs fewer patches.
FROM debian:bookworm-slim AS base
# Newer releases of Node.js link to libatomic.
RUN apt-get update \
  && apt-get install --yes --no-install-recommends libatomic1 tini \
  && rm -rf /var/lib/apt/lists/*
COPY --from=build /usr/local/LICENSE /usr/share/doc/node/LICENSE

FROM base
LABEL org.opencontainers.image.title="Holdfast" \
  org.opencontainers.image.description="Keeps the sessions of web applications on a small cluster" \
  org.opencontainers.image.version="0.12.0" \
  org.opencontainers.image.licenses="MIT"

COPY --from=build /usr/local/bin/node /usr/local/bin/node
COPY --from=build /package/package.json /package/LICENSE /opt/holdfast/
COPY --from=build /package/dist/THIRD-PARTY-LICENSES.txt /opt/holdfast/dist/
COPY --from=build /package/dist/command /opt/holdfast/dist/command
COPY --from=build /package/dist/prebuilds /opt/holdfast/dist/prebuilds
COPY deploy/health.mjs /opt/holdfast/
RUN ln -s /opt/holdfast/dist/command/holdfast.js /usr/local/bin/holdfast \
  && install -d -o 1000 -g 1000 -m 0700 /var/lib/holdfast /var/lib/holdfast-backups \
  && holdfast version

# The first user on most hosts, so that mounted files are readable.
USER 1000:1000
# [::] accepts IPv4 and IPv6, also on a host that has only one of them.
ENV HOLDFAST_DATA=/var/lib/holdfast \
  HOLDFAST_LISTEN=[::]:7400 \
  HOLDFAST_HTTP=[::]:8400
VOLUME /var/lib/holdfast
# Restores and backup verification need scratch space, also with a read-only root file system.
VOLUME /tmp
# Native protocol and HTTP; Redis and Sentinel if enabled.
EXPOSE 7400 8400 6379 26379
HEALTHCHECK --interval=10s --timeout=5s --start-period=1m CMD ["node", "/opt/holdfast/health.mjs", "livez"]
# As process 1, Node.js would lose a signal that arrives while it starts. With -s, tini also accepts `docker run --init`.
ENTRYPOINT ["tini", "-s", "--", "holdfast"]
CMD ["start"]
