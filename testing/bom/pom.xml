<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <!-- What the root manages is what is tested together: gRPC and Netty fit each other, too. -->
  <parent>
    <groupId>dev.etcdj</groupId>
    <artifactId>etcd-j</artifactId>
    <version>0.2.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>etcd-j-bom</artifactId>
  <packaging>pom</packaging>
  <name>etcd-j-bom</name>
  <description>Versions for programs that use etcd-j's client, server or JUnit extension</description>
</project>
