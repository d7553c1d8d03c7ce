#!/usr/bin/env bash
# HttpURLConnection is the only HTTP client of Java 8, and was seen here in OpenJDK 8.0.472. If a server closes the connection
# without a response, it sends a POST a second time, and does not tell the program. The usual cure is the streaming mode. But in
# that mode, the body of a 401 is thrown away, although that of a 403 is kept.
# For a configuration center: a client either repeats a publish, or cannot show why its access key was rejected.
# Seen:
#   default: 2 requests for one POST; body of 401: why; body of 403: why
#   streaming: 1 requests for one POST; body of 401: none; body of 403: why
set -euo pipefail
script=$(realpath "$0")
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

micromamba create -y -q -p "$folder/jdk" -c conda-forge openjdk=8.0.472 > /dev/null
cat > Surprise.java <<'JAVA'
import com.sun.net.httpserver.HttpServer;
import java.io.*;
import java.net.*;
import java.util.Scanner;
import java.util.concurrent.atomic.AtomicInteger;

class Surprise {
  static String post(String url, boolean streams) {
    try {
      HttpURLConnection connection = (HttpURLConnection) new URL(url).openConnection(Proxy.NO_PROXY);
      connection.setDoOutput(true);
      if (streams) connection.setFixedLengthStreamingMode(1);
      connection.getOutputStream().write('x');
      connection.getResponseCode();
      InputStream body = connection.getErrorStream();
      return body == null ? "none" : new Scanner(body).next();
    } catch (IOException error) {
      return error.toString();
    }
  }

  public static void main(String[] arguments) throws Exception {
    AtomicInteger unanswered = new AtomicInteger();
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext("/", exchange -> {
      exchange.getRequestBody().read();
      String status = exchange.getRequestURI().getPath().substring(1);
      if (status.isEmpty()) {
        unanswered.incrementAndGet();
      } else {
        exchange.getResponseHeaders().add("Connection", "close");
        exchange.sendResponseHeaders(Integer.parseInt(status), 3);
        exchange.getResponseBody().write("why".getBytes());
      }
      exchange.close();
    });
    server.start();
    String url = "http://127.0.0.1:" + server.getAddress().getPort() + "/";
    for (boolean streams : new boolean[] {false, true}) {
      post(url, streams);
      System.out.printf("%s: %d requests for one POST; body of 401: %s; body of 403: %s%n",
          streams ? "streaming" : "default", unanswered.getAndSet(0), post(url + 401, streams), post(url + 403, streams));
    }
    server.stop(0);
  }
}
JAVA
jdk/bin/javac Surprise.java
jdk/bin/java Surprise | tee seen
diff <(sed -n 's/^#   //p' "$script") seen
