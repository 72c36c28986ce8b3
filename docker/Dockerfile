# The image on a base of your choice. bin/image puts into the context what is copied here.
# config.json has the same settings for the image of bin/release; testing/packaging/host/engine compares them.
ARG BASE=debian:stable-slim
FROM ${BASE}

COPY etcd-j /opt/etcd-j
COPY names /usr/local/bin
ENV ETCDJ_CONTAINER=1 JAVA_HOME=/opt/etcd-j/jre PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin

# The caches with which the programs start sooner: later on nothing may be written here.
RUN ["bash", "-c", "export ETCDJ_START_CACHE=wait && etcd-j --help >/dev/null && etcdctl-j version >/dev/null && etcdctl-j version --endpoints=https://etcd:2379 >/dev/null && rm -rf /tmp/*"]

# Owned by the user below; a new volume takes that over.
COPY --chown=65532:65532 data /var/lib/etcd-j
COPY --chown=65532:65532 data /var/lib/etcd
VOLUME /var/lib/etcd-j
USER 65532:65532

EXPOSE 2379 2380
HEALTHCHECK --interval=5s --timeout=9s --start-period=30s CMD ["etcd-j-healthcheck"]
CMD ["etcd-j", "--image-defaults"]
