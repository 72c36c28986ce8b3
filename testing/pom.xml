<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.etcdj</groupId>
    <artifactId>etcd-j</artifactId>
    <version>0.7.0-SNAPSHOT</version>
  </parent>
  <artifactId>etcd-j-testing</artifactId>
  <packaging>pom</packaging>
  <name>etcd-j-testing</name>

  <modules>
    <module>libraries/bom</module>
    <module>kit</module>
    <module>libraries/junit</module>
    <module>libraries/containers</module>
    <module>architecture</module>
    <module>robustness</module>
    <module>conformance</module>
    <module>simulation</module>
  </modules>

  <dependencies>
    <!-- Optional in the server. Tests start its main class on their own class path. -->
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>jul-to-slf4j</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
