# Proposes updates of what a release ships, and of the workflows. The programs under testing/ stay
# on the versions that they were chosen for.
version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule: {interval: weekly}
    groups:
      # An update of gRPC can need a newer Netty than supported frameworks have. It must not hold up the others.
      grpc:
        patterns: ["io.grpc:*"]
      libraries:
        update-types: [minor, patch]
  - package-ecosystem: docker
    directory: /docker
    schedule: {interval: weekly}
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: monthly}
