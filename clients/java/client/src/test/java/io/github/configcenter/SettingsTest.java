package io.github.configcenter;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SettingsTest {
  private static ClientBuilder<Values> options() {
    return ConfigClient.builder("prod/shop", Values.class);
  }

  private static Settings settings(ClientBuilder<?> options) {
    return new Settings(options, Collections.singletonMap("CONFIG_CENTER_TOKEN", "variable"));
  }

  @Test
  void serverWithoutASchemeHasTheDefaultPort() {
    assertEquals("[http://[::1]:8848]", settings(options().servers("[::1]")).servers.toString());
    assertEquals(
        "[http://a:8848/path, http://b:80, http://c_d:8848, https://e]",
        settings(options().servers("b:80, a/path/", "https://e/", "c_d")).servers.toString());
  }

  @Test
  void invalidServerIsRefusedWithoutItsPassword() {
    for (String server : Arrays.asList("ftp://a", "http://", "a:99999", "http://user:s3cret@a")) {
      assertFalse(
          assertThrows(SettingsException.class, () -> settings(options().servers(server)))
              .getMessage()
              .contains("s3cret"));
    }
  }

  @Test
  void tokenFileInCodeOverridesTheTokenVariable(@TempDir Path directory) throws IOException {
    Path file = Files.write(directory.resolve("token"), "file\n".getBytes(UTF_8));
    assertEquals("Bearer variable", settings(options()).headers().get("Authorization"));
    assertEquals("Bearer file", settings(options().tokenFile(file)).headers().get("Authorization"));
  }
}
