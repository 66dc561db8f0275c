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
  <artifactId>commitbridge-it</artifactId>
  <name>Commitbridge: jobs on real engines</name>

  <properties>
    <spark.version>4.2.0</spark.version>
    <scala.binary.version>2.13</scala.binary.version>
    <!-- As Spark has them, not as the shim is built with. -->
    <hadoop.version>3.5.0</hadoop.version>
    <parquet.version>1.16.0</parquet.version>
    <slf4j.version>2.0.17</slf4j.version>
    <!-- Spark 4 is Java 17. -->
    <maven.compiler.release>17</maven.compiler.release>
    <maven.deploy.skip>true</maven.deploy.skip>
    <maven.install.skip>true</maven.install.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.apache.spark</groupId>
      <artifactId>spark-sql_${scala.binary.version}</artifactId>
      <version>${spark.version}</version>
      <scope>provided</scope>
    </dependency>
  </dependencies>
</project>
