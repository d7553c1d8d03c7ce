package io.github.configcenter.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.springframework.util.StreamUtils;

/** Serves one snapshot at a time, and keeps the reports. */
final class FakeServer implements AutoCloseable {
  private final HttpServer server;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<String> reports = new ArrayList<>();
  volatile boolean isDown;
  volatile boolean takesReports = true;
  volatile int queryStatus = 200;

  /** What each snapshot and each response to a query says. */
  volatile boolean isRollback;

  /** The JSON Pointer of each snapshot's secret, or null. */
  volatile String secret;

  /** The member {@code decrypted} of the next values that are set, or null. */
  volatile String decrypted;

  /** The password with a placeholder or an expression that each response to a query names. */
  volatile String password = "";

  /** Gives the content of a dataId, or null. The client's content can be another one. */
  volatile UnaryOperator<String> nacosContents = FakeNacos.CONTENTS::get;

  /** Whether the response to a query has the header of our nodes. */
  volatile boolean sendsRequestId;

  private String decryptedOfValues;
  private String values;
  private int revision;

  FakeServer(String values) throws IOException {
    this(values, null);
  }

  FakeServer(String values, String decrypted) throws IOException {
    this.decrypted = decrypted;
    set(values);
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext("/v1/merged/prod/shop/default", this::answer);
    server.createContext("/nacos/", this::takeReport);
    server.createContext("/nacos/v1/cs/configs", this::serveToNacos);
    server.setExecutor(threads);
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  /** Publishes JSON with single quotes, and returns the report that applies or refuses it. */
  synchronized String publish(String values) throws InterruptedException {
    set(values);
    String cursor = "'c" + revision + "'";
    return await(report -> report.contains("'after':" + cursor) && !report.contains("applying"));
  }

  /** Returns the first report that matches, with single quotes. */
  synchronized String await(Predicate<String> condition) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(2);
    while (reports.stream().noneMatch(condition)) {
      assertThat(System.nanoTime()).as("no such report in %s", reports).isLessThan(deadline);
      wait(1000);
    }
    return reports.stream().filter(condition).findFirst().get();
  }

  synchronized List<String> reports() {
    return new ArrayList<>(reports);
  }

  @Override
  public void close() {
    threads.shutdownNow();
    server.stop(0);
  }

  private synchronized void set(String values) {
    this.values = values;
    decryptedOfValues = decrypted;
    revision++;
    notifyAll();
  }

  private void answer(HttpExchange exchange) throws IOException {
    respond(exchange, isDown ? 503 : 200, snapshot(bodyOf(exchange)));
  }

  private void serveToNacos(HttpExchange exchange) throws IOException {
    String dataId = exchange.getRequestURI().getQuery().replaceFirst(".*dataId=(\\w+).*", "$1");
    String content = nacosContents.apply(dataId);
    send(exchange, content == null ? 404 : 200, content == null ? "Not Found" : content);
  }

  private void takeReport(HttpExchange exchange) throws IOException {
    String password = exchange.getRequestHeaders().getFirst("password");
    String body = bodyOf(exchange);
    keep("POST " + exchange.getRequestURI() + " " + password + " " + body);
    if (body.contains("'query':true")) {
      byte[] named = this.password.getBytes(StandardCharsets.UTF_8);
      String list =
          named.length == 0 ? "" : "'" + Base64.getUrlEncoder().encodeToString(named) + "'";
      if (sendsRequestId) {
        exchange.getResponseHeaders().add("X-Request-Id", "1");
      }
      respond(exchange, queryStatus, "{'rollback':" + isRollback + ",'passwords':[" + list + "]}");
      return;
    }
    respond(exchange, takesReports ? 200 : 404, takesReports ? "{'interval':1}" : "Not Found");
  }

  private static String bodyOf(HttpExchange exchange) throws IOException {
    return StreamUtils.copyToString(exchange.getRequestBody(), StandardCharsets.UTF_8)
        .replace('"', '\'');
  }

  private static void respond(HttpExchange exchange, int status, String text) throws IOException {
    send(exchange, status, text.replace('\'', '"'));
  }

  private static void send(HttpExchange exchange, int status, String text) throws IOException {
    byte[] body = text.getBytes(StandardCharsets.UTF_8);
    exchange.sendResponseHeaders(status, body.length);
    exchange.getResponseBody().write(body);
    exchange.close();
  }

  private synchronized void keep(String report) {
    reports.add(report);
    notifyAll();
  }

  /** Ends each wait at once. The client then asks ten times a second. */
  private synchronized String snapshot(String report) {
    keep(report);
    return "{'cursor':'c"
        + revision
        + "','revision':"
        + revision
        + (isRollback ? ",'rollback':true" : "")
        + (secret != null ? ",'secret':true,'secrets':['" + secret + "']" : "")
        + (decryptedOfValues != null ? ",'decrypted':" + decryptedOfValues : "")
        + ",'values':"
        + values
        + ",'formats':{'':'yaml'"
        + (secret != null ? ",'" + secret + "':'properties'" : "")
        + "},'literals':{'/big':'10_000'}}";
  }
}
