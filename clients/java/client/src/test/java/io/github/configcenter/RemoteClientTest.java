package io.github.configcenter;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Covers what only this library has, for frameworks. tests/conformance covers the protocol. */
@Timeout(60)
class RemoteClientTest {
  private final BlockingQueue<JsonObject> requests = new LinkedBlockingQueue<>();
  private volatile String published = "first";
  private HttpServer server;
  private ConfigClient<Values> client;
  @TempDir Path copies;

  /** The server ends each wait at once, and uses its only value as the cursor. */
  @BeforeEach
  void startServer() throws IOException {
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(
        "/",
        exchange -> {
          requests.add(
              Json.parse(new String(Connection.readAll(exchange.getRequestBody()), UTF_8))
                  .getAsJsonObject());
          exchange.sendResponseHeaders(200, 0);
          exchange
              .getResponseBody()
              .write(
                  String.format("{\"cursor\": \"%s\", \"values\": {\"a\": \"%1$s\"}}", published)
                      .getBytes(UTF_8));
          exchange.close();
        });
    server.start();
  }

  @AfterEach
  void stopServer() {
    client.close();
    server.stop(0);
  }

  private ClientBuilder<Values> options() {
    return ConfigClient.builder("prod/shop", Values.class)
        .servers("127.0.0.1:" + server.getAddress().getPort())
        .copies(copies.toString());
  }

  /** Skips requests until one contains the text, in which ' stands for ". */
  private JsonObject awaitRequest(String text) throws InterruptedException {
    while (true) {
      JsonObject request = requests.take();
      if (request.toString().contains(text.replace('\'', '"'))) {
        return request;
      }
    }
  }

  @Test
  void firstValueIsAppliedAndSavedOnlyAfterTheStartIsConfirmed() throws Exception {
    client = options().confirmsStart(true).open();
    assertFalse(awaitRequest("'applying':true").has("applied"));
    assertEquals(0, copies.toFile().list().length);
    client.started();
    assertFalse(awaitRequest("'applied':'first'").has("applying"));
    assertEquals(1, copies.toFile().list().length);
  }

  @Test
  void changeDuringTheStartWaitsForTheCheckThatIsSetLater() throws Exception {
    client = options().confirmsStart(true).open();
    published = "second";
    awaitRequest("'after':'second'");
    client.setCheck(values -> {
      throw new RefusedException("a is wrong");
    });
    client.started();
    assertEquals("first", Json.string(awaitRequest("'refusal':'a is wrong'"), "applied"));
    assertEquals("first", client.value().toProperties().get("a"));
  }

  @Test
  void failedStartRefusesTheValueInUseAndSaysNoGoodbye() throws Exception {
    client = options().confirmsStart(true).saysGoodbye(true).open();
    published = "second";
    awaitRequest("'after':'second'");
    client.failStart("a bean is missing");
    client.close();
    assertFalse(requests.toString().contains("\"goodbye\""));
    JsonObject request = awaitRequest("'refusal':'a bean is missing'");
    assertEquals("first", Json.string(request, "after"));
    assertFalse(request.has("applied"));
    assertEquals(0, copies.toFile().list().length);
  }

  @Test
  void programWithoutATypeReportsNoUnusedKeys() throws Exception {
    client = options().open();
    assertFalse(awaitRequest("'applied':'first'").has("unused_keys"));
  }

  @Test
  void listenerCanChooseTheReason() throws Exception {
    client = options().open();
    client.onChange(values -> {
      if (values.toProperties().containsValue("second")) {
        throw new RefusedException("a is wrong");
      }
    });
    published = "second";
    awaitRequest("'refusal':'a is wrong'");
  }

  @Test
  void suppliersFillTheReportsAndTheGoodbye() throws Exception {
    AtomicReference<RequestCounts> counts = new AtomicReference<>(new RequestCounts(3, 2, 1));
    client = options().open();
    client.setRestartKeysSupplier(() -> Arrays.asList("b", "a"));
    client.setHealthSupplier(() -> true);
    client.setRequestsSupplier(counts::get);
    client.setLoggedErrorsSupplier(() -> counts.get().completed);
    awaitRequest("'healthy':true,'requests':{'completed':3,'failed':2,'slow':1}");
    awaitRequest("'restart_keys':['a','b']");
    counts.set(new RequestCounts(4, 2, 1, 1, 1500));
    client.close();
    awaitRequest(
        "'completed':4,'failed':2,'slow':1,'declined':1,'duration_ms':1500},'logged_errors':4,'goodbye':true");
  }

  @Test
  void healthSupplierThatHangsIsUnhealthyAndStopsNoReport() throws Exception {
    Semaphore calls = new Semaphore(1);
    client = options().open();
    client.setHealthSupplier(() -> {
      calls.acquireUninterruptibly();
      return true;
    });
    awaitRequest("'healthy':false");
    calls.release(1000);
    awaitRequest("'healthy':true");
  }

  @Test
  void interruptedThreadSaysGoodbyeAndStaysInterrupted() throws Exception {
    client = options().open();
    Thread.currentThread().interrupt();
    client.close();
    assertTrue(Thread.interrupted());
    awaitRequest("'goodbye':true");
  }

  /** Closes its client in a shutdown hook. It runs in a JVM of its own. */
  static class FailingProgram {
    public static void main(String[] args) {
      ConfigClient<Values> config =
          ConfigClient.builder("prod/shop", Values.class).servers(args[0]).copies(args[1]).open();
      Runtime.getRuntime().addShutdownHook(new Thread(config::close));
      System.exit(1);
    }
  }

  @Test
  void closeInAShutdownHookSaysGoodbyeButSavesNoCopy() throws Exception {
    client = options().open();
    client.abort();
    Path copy = copies.toFile().listFiles()[0].toPath();
    published = "second";
    String java = System.getProperty("java.home") + "/bin/java";
    String classes = System.getProperty("java.class.path");
    String address = "127.0.0.1:" + server.getAddress().getPort();
    String main = FailingProgram.class.getName();
    new ProcessBuilder(java, "-cp", classes, main, address, copies.toString()).start().waitFor();
    assertEquals("second", Json.string(awaitRequest("'goodbye':true"), "applied"));
    assertTrue(new String(Files.readAllBytes(copy), UTF_8).contains("first"));
    options().open().close();
    assertTrue(new String(Files.readAllBytes(copy), UTF_8).contains("second"));
  }

  @Test
  void abortSaysNoGoodbye() {
    client = options().open();
    client.abort();
    client.close();
    assertFalse(requests.toString().contains("goodbye"));
  }
}
