<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.commitbridge</groupId>
    <artifactId>commitbridge-java</artifactId>
    <version>0.5.0</version>
  </parent>
  <artifactId>commitbridge-committer</artifactId>
  <name>Commitbridge: the committer</name>
  <description>Hadoop's OutputCommitter, which delegates each lifecycle call to the daemon.</description>

  <dependencies>
    <dependency>
      <groupId>io.commitbridge</groupId>
      <artifactId>commitbridge-client</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>org.apache.hadoop</groupId>
      <artifactId>hadoop-client-api</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.parquet</groupId>
      <artifactId>parquet-hadoop</artifactId>
      <scope>provided</scope>
    </dependency>
  </dependencies>
</project>
