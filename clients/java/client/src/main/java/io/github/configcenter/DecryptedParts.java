package io.github.configcenter;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.Map;

/** Reads the member {@code decrypted} of a snapshot. */
final class DecryptedParts {
  private DecryptedParts() {}

  /** See {@link Snapshot#decryptedCharacters}. */
  static Map<String, BitSet> of(RawSnapshot snapshot) {
    JsonObject listed = Json.object(Json.parse(new String(snapshot.body, UTF_8)), "decrypted");
    // The ranges describe the secret, and a short one would also fit the *** in its place.
    snapshot.omitted.forEach(listed::remove);
    Map<String, BitSet> found = new LinkedHashMap<>();
    new Values(snapshot.values)
        .leaves()
        .forEach((key, leaf) -> {
          if (leaf.text != null && listed.get(leaf.pointer) instanceof JsonArray) {
            BitSet characters = characters(leaf.text, listed.getAsJsonArray(leaf.pointer));
            if (!characters.isEmpty()) {
              found.put(key, characters);
            }
          }
        });
    return found;
  }

  /** Ignores the ranges that do not fit the text. */
  private static BitSet characters(String text, JsonArray ranges) {
    byte[] bytes = text.getBytes(UTF_8);
    BitSet characters = new BitSet();
    for (JsonElement range : ranges) {
      if (range.isJsonArray() && range.getAsJsonArray().size() == 2) {
        int start = indexAt(bytes, range.getAsJsonArray().get(0));
        int end = indexAt(bytes, range.getAsJsonArray().get(1));
        if (0 <= start && start < end) {
          characters.set(start, end);
        }
      }
    }
    return characters;
  }

  /** Turns an offset in UTF-8 into an index. Returns -1 unless it is between two characters. */
  private static int indexAt(byte[] bytes, JsonElement json) {
    int offset = json.toString().matches("\\d{1,9}") ? json.getAsInt() : Integer.MAX_VALUE;
    boolean fits = offset < bytes.length ? (bytes[offset] & 0xC0) != 0x80 : offset == bytes.length;
    return fits ? new String(bytes, 0, offset, UTF_8).length() : -1;
  }
}
