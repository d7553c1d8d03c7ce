<?xml version="1.0" encoding="UTF-8"?>
<!-- PMD with the default rules of its Maven plugin. script/lint_new.py runs it on copies of the new Java files. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>lint</groupId>
  <artifactId>new-files</artifactId>
  <version>0</version>
  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>
  <build>
    <plugins>
      <plugin>
        <artifactId>maven-pmd-plugin</artifactId>
        <version>3.28.0</version>
        <configuration>
          <targetJdk>25</targetJdk>
          <printFailingErrors>true</printFailingErrors>
          <skipPmdError>false</skipPmdError>
          <linkXRef>false</linkXRef>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
