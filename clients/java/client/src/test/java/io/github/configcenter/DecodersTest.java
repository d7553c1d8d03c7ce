package io.github.configcenter;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.gson.JsonParser;
import java.math.BigDecimal;
import java.net.URI;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** tests/conformance/vectors.toml has the types that all libraries share. */
class DecodersTest {
  enum Mode {
    READ_ONLY,
    READ_WRITE
  }

  static class Base {
    private int inherited;
  }

  static class Shop extends Base {
    @Key("max-size")
    byte maxSize;

    Duration timeout;
    Mode mode;
    BigDecimal price;
    Set<URI> peers;
    Map<Integer, String> pages;
    Shop fallback;
    List<Shop> branches;
  }

  static class WithConstant {
    final int size = 1;
  }

  static class WithThread {
    List<Thread> threads;
  }

  private static <T> T decode(Class<T> type, String json) {
    return new FakeConfigClient<>(type, json.replace('\'', '"'), null).value();
  }

  private static String refusalOf(String json) {
    return assertThrows(RefusedException.class, () -> decode(Shop.class, json)).reason();
  }

  @Test
  void fillsTheTypesOfJava() {
    Shop shop =
        decode(
            Shop.class,
            "{'inherited': 1, 'max-size': 2, 'timeout': '30s', 'mode': 'read-only', 'price': 1.10,"
                + " 'peers': ['http://a'], 'pages': {'404': 'gone'}, 'fallback': {'timeout': 'PT2M'}}");
    assertEquals(1, ((Base) shop).inherited);
    assertEquals(2, shop.maxSize);
    assertEquals(Duration.ofSeconds(30), shop.timeout);
    assertEquals(Mode.READ_ONLY, shop.mode);
    assertEquals(new BigDecimal("1.10"), shop.price);
    assertEquals(Collections.singleton(URI.create("http://a")), shop.peers);
    assertEquals(Collections.singletonMap(404, "gone"), shop.pages);
    assertEquals(Duration.ofMinutes(2), shop.fallback.timeout);
  }

  @Test
  void refusalNamesTheKeyAndNotTheValue() {
    assertEquals("max-size must be an integer of 8 bits", refusalOf("{'max-size': 128}"));
    assertEquals("mode must be one of READ_ONLY, READ_WRITE", refusalOf("{'mode': 's3cret'}"));
    assertEquals(
        "fallback.peers[0] must be a URI", refusalOf("{'fallback': {'peers': ['s3 cret']}}"));
  }

  @Test
  void itemsOfAListAreComparedByPositionAndCanBeRemoved() {
    String first = "{branches: [{timeout: '1s'}, {note: 1}], pages: {'404': 'gone'}}";
    assertEquals(
        "branches[0].timeout is gone, and no field takes the new key branches[0].timeuot",
        assertThrows(RefusedException.class, () -> change(first, "{branches: [{timeuot: '1s'}]}"))
            .reason());
    change(first, "{branches: [{note: 1}], pages: {}}");
    change(first, "{branches: [], pages: {}, other: 1}");
  }

  @Test
  void onlyARollbackCanBringBackAMisspelledKey() {
    FakeConfigClient<Shop> client = new FakeConfigClient<>(Shop.class, "{\"price\": 1}", null);
    String rollback = "{'cursor': 'c', 'rollback': true, 'values': {'prise': 1}}";
    client.apply(RawSnapshot.parse(rollback.replace('\'', '"').getBytes(UTF_8)));
    assertNull(client.value().price);
    client.set("{\"price\": 1}");
    assertThrows(RefusedException.class, () -> client.set("{\"prise\": 1}"));
  }

  private static void change(String from, String to) {
    new FakeConfigClient<>(Shop.class, JsonParser.parseString(from).toString(), null)
        .set(JsonParser.parseString(to).toString());
  }

  @Test
  void typeThatCannotBeFilledFailsBeforeItsKeyExists() {
    assertThrows(SettingsException.class, () -> decode(WithConstant.class, "{}"));
    assertThrows(SettingsException.class, () -> decode(WithThread.class, "{}"));
  }

  @Test
  void propertiesAreFlatAndAsWritten() {
    Values values =
        decode(
            Values.class,
            "{'a': {'v': 1.10, '[x.y]': true}, 'hosts': ['h', {'port': 1}], 'none': null, 'empty': []}");
    assertEquals(
        "{a.v=1.10, a[x.y]=true, hosts[0]=h, hosts[1].port=1, none=, empty=}",
        values.toProperties().toString());
  }

  @Test
  void reasonIsCutBetweenCharacters() {
    String reason = "a" + String.join("", Collections.nCopies(200, "值"));
    assertEquals(reason.substring(0, 100), new RefusedException(reason).reason());
  }
}
