package io.github.configcenter.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.configcenter.Reporter;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.util.StreamUtils;
import org.springframework.util.StringUtils;

/**
 * Asks a server what the protocols of other products do not tell. It goes where the reports go, and
 * does not count as one.
 */
final class ServerQuery {
  private static final Pattern YES = Pattern.compile("\"rollback\"\\s*:\\s*true");
  private static final Pattern PASSWORDS = Pattern.compile("\"passwords\"\\s*:\\s*\\[(.*?)]");
  private static final int TOO_MANY_REQUESTS = 429;

  private final Reporter.Server server;
  private final StringJoiner body = new StringJoiner(",", "{\"query\":true,\"configs\":[", "]}");
  private String lastUrl;

  ServerQuery(Reporter.Server server) {
    this.server = server;
  }

  void add(RemoteConfig config, String received, String applied) {
    StringJoiner members = new StringJoiner(",", "{", "}");
    addMember(members, "name", config.name);
    addMember(members, "group", config.group);
    addMember(members, "received", received);
    addMember(members, "applied", applied);
    body.add(members.toString());
  }

  /**
   * Tells whether the new versions take something back. Returns true if all nodes of the server
   * fail, because a rollback must get through an outage.
   */
  boolean isRollback() {
    String response = Guard.attempt("The change counts as a rollback", () -> ask());
    return response == null || YES.matcher(response).find();
  }

  /**
   * Returns the decrypted values of the configs that have a placeholder or an expression, or null
   * if the server does not know the question. Throws UncheckedIOException if all of its nodes fail.
   */
  List<String> findPasswords() {
    Matcher list = PASSWORDS.matcher(ask());
    if (!list.find()) {
      return null;
    }
    List<String> passwords = new ArrayList<>();
    for (String encoded : StringUtils.tokenizeToStringArray(list.group(1), "\", ")) {
      passwords.add(new String(Base64.getUrlDecoder().decode(encoded), UTF_8));
    }
    return passwords;
  }

  /** Returns the URL that was asked last, which after a response is that of its node. */
  String lastUrl() {
    return lastUrl;
  }

  /**
   * Returns an empty text if the server does not know the query, as another product does not.
   * Throws UncheckedIOException if all of its nodes fail.
   */
  private String ask() {
    IOException failure = null;
    for (String url : server.urls()) {
      try {
        lastUrl = url;
        return ask(url);
      } catch (IOException e) {
        failure = e;
      }
    }
    if (failure != null) {
      throw new UncheckedIOException(failure);
    }
    return "";
  }

  private String ask(String url) throws IOException {
    HttpURLConnection connection = Http.open(url, server.headers(url));
    try {
      connection.setRequestProperty("Content-Type", "application/json");
      connection.setDoOutput(true);
      try (OutputStream output = connection.getOutputStream()) {
        output.write(body.toString().getBytes(UTF_8));
      }
      int status = connection.getResponseCode();
      if (status != HttpURLConnection.HTTP_OK && !isFailure(status, connection)) {
        return "";
      }
      // This throws if the status is that of a failure.
      try (InputStream input = connection.getInputStream()) {
        return StreamUtils.copyToString(input, UTF_8);
      }
    } finally {
      connection.disconnect();
    }
  }

  private static boolean isFailure(int status, HttpURLConnection response) {
    if (status == HttpURLConnection.HTTP_UNAUTHORIZED
        || status == HttpURLConnection.HTTP_FORBIDDEN) {
      // Other products say this for a path that they do not know. Our nodes send the header.
      return response.getHeaderField("X-Request-Id") != null;
    }
    return status == TOO_MANY_REQUESTS
        || status >= HttpURLConnection.HTTP_INTERNAL_ERROR
            && status != HttpURLConnection.HTTP_NOT_IMPLEMENTED;
  }

  private static void addMember(StringJoiner members, String name, String value) {
    if (value != null) {
      members.add('"' + name + "\":\"" + value.replace("\\", "\\\\").replace("\"", "\\\"") + '"');
    }
  }
}
