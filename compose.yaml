# `docker compose up` builds etcd-j from these sources, and starts three members and Prometheus.
# They listen on 127.0.0.1, at the ports 2379, 2389, 2399 and 9090.
services:
  m1:
    extends: {file: docker/compose.yaml, service: m1}
    build: {context: ., dockerfile: docker/source.Dockerfile}
    pull_policy: build
  m2:
    extends: {file: docker/compose.yaml, service: m2}
    pull_policy: never
    depends_on: [m1]
  m3:
    extends: {file: docker/compose.yaml, service: m3}
    pull_policy: never
    depends_on: [m1]
  prometheus:
    image: prom/prometheus:v3.5.0
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ./docker/monitoring/prometheus.yaml:/etc/prometheus/prometheus.yml:ro
      - ./docs/operating/monitoring/alerts.yaml:/etc/prometheus/alerts.yaml:ro

volumes:
  m1:
  m2:
  m3:
