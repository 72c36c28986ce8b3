# Builds the image from the sources, with nothing but Docker. The context is the repository's root.
# The second stage repeats the file Dockerfile; testing/conformance/dropin/source-image compares them.
FROM maven:3-eclipse-temurin-25 AS build
RUN apt-get update && apt-get install -y --no-install-recommends unzip
WORKDIR /source
COPY . .
RUN bin/image --context

FROM debian:stable-slim

COPY --from=build /source/target/image/etcd-j /opt/etcd-j
COPY --from=build /source/target/image/names /usr/local/bin
ENV ETCDJ_CONTAINER=1 JAVA_HOME=/opt/etcd-j/jre PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin

# The caches with which the programs start sooner: later on nothing may be written here.
RUN ["bash", "-c", "export ETCDJ_START_CACHE=wait && etcd-j --help >/dev/null && etcdctl-j version >/dev/null && etcdctl-j version --endpoints=https://etcd:2379 >/dev/null && rm -rf /tmp/*"]

# Owned by the user below; a new volume takes that over.
COPY --from=build --chown=65532:65532 /source/target/image/data /var/lib/etcd-j
COPY --from=build --chown=65532:65532 /source/target/image/data /var/lib/etcd
VOLUME /var/lib/etcd-j
USER 65532:65532

EXPOSE 2379 2380
HEALTHCHECK --interval=5s --timeout=9s --start-period=30s CMD ["etcd-j-healthcheck"]
CMD ["etcd-j", "--image-defaults"]
