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
  <artifactId>commitbridge-spark-tests</artifactId>
  <name>Commitbridge: the tests with a Spark session</name>
  <description>They share one local Spark and one real daemon. The module "tests" has stubs of Spark's classes.</description>

  <properties>
    <argLine/>
    <!-- As Spark has them, not as the shim is built with. -->
    <hadoop.version>3.5.0</hadoop.version>
    <parquet.version>1.17.0</parquet.version>
    <slf4j.version>2.0.17</slf4j.version>
    <maven.compiler.release>17</maven.compiler.release>
    <maven.deploy.skip>true</maven.deploy.skip>
    <maven.install.skip>true</maven.install.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.commitbridge</groupId>
      <artifactId>commitbridge-spark</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.commitbridge</groupId>
      <artifactId>commitbridge-streams</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>org.apache.spark</groupId>
      <artifactId>spark-sql_2.13</artifactId>
      <version>4.2.0</version>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <!-- The proof of statements also runs end to end, on other versions of Spark. -->
    <sourceDirectory>../it/src/main/java/io/commitbridge/it/statements</sourceDirectory>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <failIfNoSpecifiedTests>true</failIfNoSpecifiedTests>
          <argLine>${argLine} --add-opens=java.base/sun.nio.ch=ALL-UNNAMED --add-opens=java.base/java.nio=ALL-UNNAMED --add-opens=java.base/java.net=ALL-UNNAMED --add-opens=java.base/java.lang.invoke=ALL-UNNAMED --add-opens=java.base/sun.util.calendar=ALL-UNNAMED</argLine>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
