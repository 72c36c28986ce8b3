# Proposes updates of what a release ships, and of the workflows. The programs under testing/ stay
# on the versions that they were chosen for.
version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule: {interval: weekly}
    groups:
      libraries:
        update-types: [minor, patch]
  - package-ecosystem: docker
    directory: /docker
    schedule: {interval: weekly}
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: monthly}
