# Three members on one network; clients reach them at 2379, 2389 and 2399 of 127.0.0.1, or at
# ETCDJ_M1_PORT, ETCDJ_M2_PORT and ETCDJ_M3_PORT. ETCDJ_IMAGE is an image that bin/image has built.
#
#   bin/image && docker compose -f docker/compose.yaml up
#
# With `--profile monitoring` Prometheus watches them, and Grafana shows it at http://localhost:3000.
x-member: &member
  image: ${ETCDJ_IMAGE:-etcd-j}
  restart: unless-stopped
  read_only: true
  tmpfs: ["/tmp:noexec"]

x-cluster: &cluster
  ETCD_DATA_DIR: /var/lib/etcd-j
  ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
  ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
  ETCD_INITIAL_CLUSTER: m1=http://m1:2380,m2=http://m2:2380,m3=http://m3:2380

services:
  m1:
    <<: *member
    hostname: m1
    command: ["etcd-j", "--name", "m1", "--advertise-client-urls", "http://m1:2379", "--initial-advertise-peer-urls", "http://m1:2380"]
    environment: *cluster
    ports: ["127.0.0.1:${ETCDJ_M1_PORT:-2379}:2379"]
    volumes: ["m1:/var/lib/etcd-j"]
  m2:
    <<: *member
    hostname: m2
    command: ["etcd-j", "--name", "m2", "--advertise-client-urls", "http://m2:2379", "--initial-advertise-peer-urls", "http://m2:2380"]
    environment: *cluster
    ports: ["127.0.0.1:${ETCDJ_M2_PORT:-2389}:2379"]
    volumes: ["m2:/var/lib/etcd-j"]
  m3:
    <<: *member
    hostname: m3
    command: ["etcd-j", "--name", "m3", "--advertise-client-urls", "http://m3:2379", "--initial-advertise-peer-urls", "http://m3:2380"]
    environment: *cluster
    ports: ["127.0.0.1:${ETCDJ_M3_PORT:-2399}:2379"]
    volumes: ["m3:/var/lib/etcd-j"]

  prometheus:
    profiles: ["monitoring"]
    image: prom/prometheus:v3.5.0
    volumes:
      - ./monitoring/prometheus.yaml:/etc/prometheus/prometheus.yml:ro
      - ../docs/operating/monitoring/alerts.yaml:/etc/prometheus/alerts.yaml:ro
  grafana:
    profiles: ["monitoring"]
    image: grafana/grafana:12.1.0
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ./monitoring/grafana-datasource.yaml:/etc/grafana/provisioning/datasources/etcd-j.yaml:ro
      - ./monitoring/grafana-dashboards.yaml:/etc/grafana/provisioning/dashboards/etcd-j.yaml:ro
      - ../docs/operating/monitoring/dashboard.json:/var/lib/grafana/dashboards/etcd-j.json:ro

volumes:
  m1:
  m2:
  m3:
