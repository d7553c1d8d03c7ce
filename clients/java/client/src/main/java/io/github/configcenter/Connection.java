package io.github.configcenter;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.apache.hc.core5.http.ClassicHttpRequest;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.impl.DefaultConnectionReuseStrategy;
import org.apache.hc.core5.http.impl.io.DefaultBHttpClientConnection;
import org.apache.hc.core5.http.impl.io.HttpRequestExecutor;
import org.apache.hc.core5.http.io.entity.ByteArrayEntity;
import org.apache.hc.core5.http.message.BasicClassicHttpRequest;
import org.apache.hc.core5.http.protocol.HttpCoreContext;

/**
 * One HTTP connection with deadlines, which any thread can close.
 *
 * <p>HttpURLConnection does not fit: it silently repeats a POST, or else drops the body of a 401.
 * Its timeouts cover neither DNS nor a whole request, and the program's settings for proxies,
 * cookies and TLS apply to it.
 */
final class Connection implements AutoCloseable {
  private static final int CONNECT_TIMEOUT_MILLIS = 2000;
  private static final int MAX_BODY_BYTES = 256 << 20;
  private static final Http1Config LIMITS =
      Http1Config.custom().setMaxLineLength(1 << 16).setMaxHeaderCount(1000).build();

  // java.net.URI finds no host in a name with an underscore, which Docker Compose allows.
  private static final Pattern AUTHORITY =
      Pattern.compile("(?:([\\w.-]+)|\\[([^\\]]+)\\])(?::(\\d{1,5}))?");

  /** A complete response. */
  static final class Response {
    final int status;
    final byte[] body;
    private final ClassicHttpResponse head;

    Response(ClassicHttpResponse head, byte[] body) {
      this.status = head.getCode();
      this.head = head;
      this.body = body;
    }

    /** Returns an empty text if the header is missing. */
    String header(String name) {
      Header header = head.getFirstHeader(name);
      return header == null ? "" : header.getValue().trim();
    }
  }

  private final URI url;
  private final Supplier<SSLSocketFactory> tls;
  private final DefaultBHttpClientConnection http =
      new DefaultBHttpClientConnection(LIMITS, null, UTF_8.newEncoder());

  // Guarded by this.
  private Socket socket;
  private Future<Response> pending;
  private boolean closed;

  /** It connects with its first request. */
  Connection(URI url, Supplier<SSLSocketFactory> tls) {
    this.url = url;
    this.tls = tls;
  }

  /** Returns the unresolved host and port, or null if the URL has none. */
  static InetSocketAddress addressOf(URI url) {
    Matcher parts = AUTHORITY.matcher(Objects.toString(url.getRawAuthority(), ""));
    if (!parts.matches()) {
      return null;
    }
    int port =
        parts.group(3) != null
            ? Integer.parseInt(parts.group(3))
            : url.getScheme().equals("https") ? 443 : 80;
    return port > 65535
        ? null
        : InetSocketAddress.createUnresolved(parts.group(parts.group(1) != null ? 1 : 2), port);
  }

  static byte[] readAll(InputStream input) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    byte[] buffer = new byte[8192];
    for (int count; (count = input.read(buffer)) >= 0; ) {
      bytes.write(buffer, 0, count);
      if (bytes.size() > MAX_BODY_BYTES) {
        throw new SocketException("the response is too large");
      }
    }
    return bytes.toByteArray();
  }

  Response get(long deadline) throws IOException {
    String query = url.getRawQuery() == null ? "" : "?" + url.getRawQuery();
    return send(
        request("GET", (url.getRawPath().isEmpty() ? "/" : url.getRawPath()) + query), deadline);
  }

  /** Sends the body to a path below that of the URL. */
  Response post(String path, Map<String, String> headers, byte[] body, long deadline)
      throws IOException {
    ClassicHttpRequest request = request("POST", url.getRawPath() + path);
    headers.forEach(request::addHeader);
    request.addHeader("Content-Length", body.length);
    request.setEntity(new ByteArrayEntity(body, null));
    return send(request, deadline);
  }

  synchronized boolean isClosed() {
    return closed;
  }

  /** Makes the current request and all later ones fail. It never blocks. */
  @Override
  public synchronized void close() {
    closed = true;
    if (pending != null) {
      pending.cancel(false);
    }
    closeSocket();
  }

  private ClassicHttpRequest request(String method, String target) {
    ClassicHttpRequest request = new BasicClassicHttpRequest(method, null, null, target);
    request.addHeader("Host", url.getRawAuthority());
    return request;
  }

  /**
   * Another thread does the work, because neither a DNS lookup nor a write has a timeout. An error
   * closes the connection.
   */
  private Response send(ClassicHttpRequest request, long deadline) throws IOException {
    Future<Response> response;
    synchronized (this) {
      requireOpen();
      response = pending = Threads.call("http", () -> exchange(request));
    }
    try {
      Response result = response.get(deadline - Threads.now(), TimeUnit.MILLISECONDS);
      if (!DefaultConnectionReuseStrategy.INSTANCE.keepAlive(
          request, result.head, HttpCoreContext.create())) {
        close();
      }
      return result;
    } catch (ExecutionException
        | TimeoutException
        | CancellationException
        | InterruptedException error) {
      close();
      if (error instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      throw new IOException(
          error instanceof ExecutionException
              ? describe(error.getCause())
              : error instanceof TimeoutException ? "timed out" : "interrupted");
    }
  }

  private static String describe(Throwable error) {
    if (error instanceof SettingsException) {
      return error.getMessage();
    }
    // The messages of the HTTP parser can quote the response.
    String type = error.getClass().getSimpleName();
    return error instanceof IOException && error.getClass().getName().startsWith("java")
        ? type + ": " + error.getMessage()
        : type;
  }

  private Response exchange(ClassicHttpRequest request) throws IOException, HttpException {
    if (!http.isOpen()) {
      http.bind(connect());
    }
    ClassicHttpResponse head =
        new HttpRequestExecutor().execute(request, http, HttpCoreContext.create());
    return new Response(
        head, head.getEntity() == null ? new byte[0] : readAll(head.getEntity().getContent()));
  }

  private Socket connect() throws IOException {
    InetSocketAddress target = addressOf(url);
    IOException failure = null;
    for (InetAddress address : InetAddress.getAllByName(target.getHostString())) {
      Socket plain = newSocket();
      try {
        plain.setTcpNoDelay(true);
        plain.connect(new InetSocketAddress(address, target.getPort()), CONNECT_TIMEOUT_MILLIS);
      } catch (IOException error) {
        failure = error;
        continue;
      }
      return url.getScheme().equals("https") ? startTls(plain, target) : plain;
    }
    throw failure;
  }

  private Socket startTls(Socket plain, InetSocketAddress target) throws IOException {
    SSLSocket secure =
        (SSLSocket) tls.get().createSocket(plain, target.getHostString(), target.getPort(), true);
    SSLParameters parameters = secure.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm(
        "HTTPS"); // Otherwise any host's certificate would do.
    secure.setSSLParameters(parameters);
    secure.setSoTimeout(CONNECT_TIMEOUT_MILLIS);
    secure.startHandshake();
    secure.setSoTimeout(0);
    return secure;
  }

  private synchronized Socket newSocket() throws IOException {
    requireOpen();
    closeSocket();
    socket = new Socket(Proxy.NO_PROXY);
    return socket;
  }

  private void requireOpen() throws IOException {
    if (closed) {
      throw new SocketException("the connection is closed");
    }
  }

  /** Closes the plain socket, because closing a TLS socket waits for the threads that use it. */
  private void closeSocket() {
    try {
      if (socket != null) {
        socket.close();
      }
    } catch (IOException ignored) {
      // The socket is not used again.
    }
  }
}
