# One member that serves this machine only. Every flag is a key here. With this file, the member
# ignores other flags and ETCD_* variables.
name: default
data-dir: /var/lib/etcd-j

listen-client-urls: http://127.0.0.1:2379
advertise-client-urls: http://127.0.0.1:2379
listen-peer-urls: http://127.0.0.1:2380
initial-advertise-peer-urls: http://127.0.0.1:2380

# For a cluster, give each member its own name and addresses above, and list all of them before the first start.
#initial-cluster: m1=https://192.0.2.1:2380,m2=https://192.0.2.2:2380,m3=https://192.0.2.3:2380
#initial-cluster-token: cluster-1

# Without TLS, everyone who reaches a port can read and write all keys.
#client-transport-security:
#  cert-file: /etc/etcd-j/server.pem
#  key-file: /etc/etcd-j/server.key
#  trusted-ca-file: /etc/etcd-j/ca.pem
#  client-cert-auth: true
#peer-transport-security:
#  cert-file: /etc/etcd-j/peer.pem
#  key-file: /etc/etcd-j/peer.key
#  trusted-ca-file: /etc/etcd-j/ca.pem
#  client-cert-auth: true

# Limits the memory of the whole process.
#memory-limit: 2GiB

# Backs up continuously.
#backup-url: s3://bucket/prefix
#backup-retention: 7d

# Discards old revisions. Kubernetes' API server does that itself.
#auto-compaction-retention: 1h
