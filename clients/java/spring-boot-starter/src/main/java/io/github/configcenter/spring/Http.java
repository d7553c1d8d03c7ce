package io.github.configcenter.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.Map;
import org.springframework.util.StreamUtils;

/** A response to a GET, for the versions that a client reads but does not keep. */
final class Http {
  private static final int TIMEOUT_MILLIS = 3000;

  /** It is null after a 404. */
  final String body;

  private final HttpURLConnection connection;

  /** Throws UncheckedIOException unless the status is 200 or 404. */
  Http(String url, Map<String, String> headers) {
    try {
      connection = open(url, headers);
      boolean exists = connection.getResponseCode() != HttpURLConnection.HTTP_NOT_FOUND;
      try (InputStream input = exists ? connection.getInputStream() : connection.getErrorStream()) {
        body = exists ? StreamUtils.copyToString(input, UTF_8) : null;
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns a request for JSON that is not sent yet. */
  static HttpURLConnection open(String url, Map<String, String> headers) throws IOException {
    HttpURLConnection opened = (HttpURLConnection) URI.create(url).toURL().openConnection();
    opened.setConnectTimeout(TIMEOUT_MILLIS);
    opened.setReadTimeout(TIMEOUT_MILLIS);
    opened.setInstanceFollowRedirects(false);
    opened.setRequestProperty("Accept", "application/json");
    headers.forEach(opened::setRequestProperty);
    return opened;
  }

  String header(String name) {
    return connection.getHeaderField(name);
  }

  /** Encodes a path or the value of a parameter. */
  static String encode(String text) {
    try {
      return URLEncoder.encode(text, "UTF-8").replace("+", "%20").replace("%2F", "/");
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }

  static String decode(String text) {
    try {
      return URLDecoder.decode(text, "UTF-8");
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }
}
