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
  <artifactId>etcd-j-wal</artifactId>
  <name>etcd-j-wal</name>

  <dependencies>
    <dependency>
      <groupId>dev.etcdj</groupId>
      <artifactId>etcd-j-proto</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.etcdj</groupId>
      <artifactId>etcd-j-raft</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.etcdj</groupId>
      <artifactId>etcd-j-testkit</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>build-helper-maven-plugin</artifactId>
        <configuration>
          <sources>
            <source>src/fixtures/java</source>
          </sources>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
