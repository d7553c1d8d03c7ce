#!/usr/bin/env bash
# A Spring Boot service with the profile prod imports its config from a config server. The property config.client.version should
# be the version of the response that it uses: that for /shop/prod.
# With Spring Boot 4.2.0 and Spring Cloud Config 5.1.1 the client also requests /shop/default, and keeps the version of that
# response, while its values are those of /shop/prod. A refresh does the same.
# For a configuration center: if each profile has its own version, as with one Git repository for each, the version that an
# instance shows is not that of its config, and does not change with it.
# Seen:
#   at the start: requests [/shop/default, /shop/prod], pool.max=50, config.client.version=default-1
#   prod has changed: requests [/shop/default, /shop/prod], pool.max=60, config.client.version=default-1
set -euo pipefail
script=$(realpath "$0")
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId>
  <artifactId>surprise</artifactId>
  <version>1</version>
  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-dependencies</artifactId>
        <version>4.2.0</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>
  <dependencies>
    <dependency>
      <groupId>org.springframework.cloud</groupId>
      <artifactId>spring-cloud-starter-config</artifactId>
      <version>5.1.1</version>
    </dependency>
  </dependencies>
</project>
POM
cat > Surprise.java <<'JAVA'
import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.core.env.Environment;

@EnableAutoConfiguration
public class Surprise {
  static final List<String> requests = new CopyOnWriteArrayList<>();
  static volatile String prod = response("prod-1", "shop-prod.yml", 50);

  static String response(String version, String file, int max) {
    return """
        {"name": "shop", "profiles": [], "version": "%s", "propertySources": [{"name": "%s", "source": {"pool.max": %d}}]}
        """.formatted(version, file, max);
  }

  static void print(String what, Environment environment) {
    System.out.println(what + ": requests " + requests + ", pool.max=" + environment.getProperty("pool.max")
        + ", config.client.version=" + environment.getProperty("config.client.version"));
    requests.clear();
  }

  public static void main(String[] arguments) throws Exception {
    HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", exchange -> {
      String path = exchange.getRequestURI().getPath();
      requests.add(path);
      byte[] answer = (path.endsWith("/prod") ? prod : response("default-1", "shop.yml", 10)).getBytes();
      exchange.getResponseHeaders().add("Content-Type", "application/json");
      exchange.sendResponseHeaders(200, answer.length);
      exchange.getResponseBody().write(answer);
      exchange.close();
    });
    server.start();

    SpringApplication application = new SpringApplication(Surprise.class);
    application.setDefaultProperties(Map.of("spring.application.name", "shop", "spring.profiles.active", "prod",
        "spring.config.import", "configserver:http://127.0.0.1:" + server.getAddress().getPort(),
        "logging.level.root", "off", "spring.main.banner-mode", "off"));
    try (var service = application.run()) {
      print("at the start", service.getEnvironment());
      prod = response("prod-2", "shop-prod.yml", 60);
      service.getBean(ContextRefresher.class).refresh();
      print("prod has changed", service.getEnvironment());
    }
    server.stop(0);
  }
}
JAVA
mvn -B -q -f pom.xml -Dmdep.outputFile=classpath org.apache.maven.plugins:maven-dependency-plugin:3.6.1:build-classpath
java -cp "$(cat classpath)" Surprise.java > seen
cat seen
grep '^#   ' "$script" | cut -c 5- | diff - seen
