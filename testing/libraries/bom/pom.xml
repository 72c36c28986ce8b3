<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <!-- No parent: an import would take over the versions of the parent's libraries, which are the application's choice. -->
  <groupId>dev.etcdj</groupId>
  <artifactId>etcd-j-bom</artifactId>
  <version>0.7.0-SNAPSHOT</version>
  <packaging>pom</packaging>
  <name>etcd-j-bom</name>
  <description>The versions of etcd-j's own artifacts</description>
  <url>${etcdj.home}</url>
  <scm>
    <url>${etcdj.home}</url>
    <connection>scm:git:${etcdj.home}</connection>
  </scm>
  <developers>
    <developer>
      <name>The etcd-j maintainers</name>
      <url>${etcdj.home}</url>
    </developer>
  </developers>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0</url>
    </license>
  </licenses>

  <properties>
    <!-- bin/release replaces it, as in the root pom. -->
    <etcdj.home>https://etcdj.dev</etcdj.home>
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>dev.etcdj</groupId>
        <artifactId>etcd-j-client</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.etcdj</groupId>
        <artifactId>etcd-j-junit</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.etcdj</groupId>
        <artifactId>etcd-j-mvcc</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.etcdj</groupId>
        <artifactId>etcd-j-core</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.etcdj</groupId>
        <artifactId>etcd-j-proto</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.etcdj</groupId>
        <artifactId>etcd-j-raft</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.etcdj</groupId>
        <artifactId>etcd-j-server</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.etcdj</groupId>
        <artifactId>etcd-j-testcontainers</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.etcdj</groupId>
        <artifactId>etcd-j-wal</artifactId>
        <version>${project.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <!-- The build calls these plugins on every module. -->
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.cyclonedx</groupId>
          <artifactId>cyclonedx-maven-plugin</artifactId>
          <version>2.9.1</version>
          <configuration>
            <outputFormat>json</outputFormat>
            <outputName>sbom</outputName>
          </configuration>
        </plugin>
        <plugin>
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>3.11.0</version>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>

  <profiles>
    <!-- Projects of 0.1 take JUnit from here. Maven always activates this profile. Gradle ignores it, and must:
         it would raise the application's JUnit to this version. See ADR 31. -->
    <profile>
      <id>default-junit</id>
      <activation>
        <jdk>[1,)</jdk>
      </activation>
      <properties>
        <etcdj.junit.version>6.1.3</etcdj.junit.version>
      </properties>
      <dependencyManagement>
        <dependencies>
          <!-- This artifact has no classes, so a framework still sets the versions of JUnit's code. -->
          <dependency>
            <groupId>org.junit.jupiter</groupId>
            <artifactId>junit-jupiter</artifactId>
            <version>${etcdj.junit.version}</version>
          </dependency>
        </dependencies>
      </dependencyManagement>
      <!-- For etcd-j-junit, which depends on this pom. An import ignores it. -->
      <dependencies>
        <dependency>
          <groupId>org.junit.jupiter</groupId>
          <artifactId>junit-jupiter-api</artifactId>
          <version>${etcdj.junit.version}</version>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
