<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.etcdj</groupId>
    <artifactId>etcd-j-testing</artifactId>
    <version>0.7.0-SNAPSHOT</version>
  </parent>
  <artifactId>etcd-j-robustness</artifactId>
  <name>etcd-j-robustness</name>

  <dependencies>
    <dependency>
      <groupId>dev.etcdj</groupId>
      <artifactId>etcd-j-client</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.etcdj</groupId>
      <artifactId>etcd-j-server</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.jetbrains.lincheck</groupId>
      <artifactId>lincheck</artifactId>
      <version>3.7</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
      <scope>test</scope>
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
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <!-- It takes a minute, and runs when -Dtest names it, as .ci/run does. -->
          <excludes>
            <exclude>**/ReplacementTest.java</exclude>
          </excludes>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
