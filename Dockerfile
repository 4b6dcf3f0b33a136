# make package, then: docker build -t leibrix .
#
# One image for every role: its first argument is serve (the default), master, worker or gateway.
# Without a password `serve` listens inside the container alone. With one it serves the container's network:
#
#   docker run -e ADMIN_PASSWORD=… -p 5433:5433 -p 8080:8080 -v leibrix:/var/lib/leibrix leibrix
#
# docs/operate/containers.md has the rest.
FROM --platform=linux/amd64 debian:12-slim
# dist/ may also have the packages of earlier versions.
ARG VERSION=0.9.0
COPY dist/leibrix_${VERSION}_amd64.deb /tmp/leibrix.deb
# The user's id is fixed for volumes and for Kubernetes. Masters start etcd, health checks use curl, and tini collects
# the processes that a crashed tenant leaves behind.
RUN groupadd --system --gid 999 leibrix \
  && useradd --system --uid 999 --gid 999 --home-dir /var/lib/leibrix --shell /usr/sbin/nologin leibrix \
  && apt-get update \
  && apt-get install -y --no-install-recommends /tmp/leibrix.deb ca-certificates curl etcd-server libicu72 tini \
  && rm -rf /var/lib/apt/lists/* /tmp/leibrix.deb
COPY scripts/packaging/container /usr/local/bin/leibrix-container
USER 999:999
VOLUME /var/lib/leibrix
EXPOSE 5433 8080
STOPSIGNAL SIGTERM
ENTRYPOINT ["tini", "--", "leibrix-container"]
