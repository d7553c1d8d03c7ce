package io.github.configcenter.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.configcenter.Reporter;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import org.springframework.util.StreamUtils;

/**
 * Asks a server whether new versions take something back, which the protocols of other products do
 * not tell. It goes where the reports go, and the server records nothing of it.
 */
final class RollbackQuery {
  private static final Pattern YES = Pattern.compile("\"rollback\"\\s*:\\s*true");
  private static final int TOO_MANY_REQUESTS = 429;

  private final Reporter.Server server;
  private final StringJoiner body = new StringJoiner(",", "{\"query\":true,\"configs\":[", "]}");

  RollbackQuery(Reporter.Server server) {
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
   * Returns false if the server says no, or does not know the query, as another product does not.
   * Returns true if all of its nodes fail, because a rollback must get through an outage.
   */
  boolean ask() {
    IOException failure = null;
    for (String url : server.urls()) {
      try {
        return ask(url);
      } catch (IOException e) {
        failure = e;
      }
    }
    if (failure != null) {
      Guard.log.warn("The change counts as a rollback, because of " + Failures.describe(failure));
    }
    return failure != null;
  }

  private boolean ask(String url) throws IOException {
    HttpURLConnection connection = Http.open(url, server.headers(url));
    try {
      connection.setRequestProperty("Content-Type", "application/json");
      connection.setDoOutput(true);
      try (OutputStream output = connection.getOutputStream()) {
        output.write(body.toString().getBytes(UTF_8));
      }
      int status = connection.getResponseCode();
      if (status != HttpURLConnection.HTTP_OK && !isFailure(status)) {
        return false;
      }
      // This throws if the status is that of a failure.
      try (InputStream input = connection.getInputStream()) {
        return YES.matcher(StreamUtils.copyToString(input, UTF_8)).find();
      }
    } finally {
      connection.disconnect();
    }
  }

  private static boolean isFailure(int status) {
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
