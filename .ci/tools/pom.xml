<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <!-- The Java programs of .ci/lint. This is no module of the build. -->
  <groupId>dev.etcdj</groupId>
  <artifactId>etcd-j-ci-tools</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>com.puppycrawl.tools</groupId>
      <artifactId>checkstyle</artifactId>
      <version>14.5.0</version>
    </dependency>
  </dependencies>
</project>
