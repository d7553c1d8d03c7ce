package io.github.configcenter;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Removes secrets from a reason. docs/reference/client-protocol.md has the rules. */
public final class Redactor {
  private static final int FRAGMENT_LENGTH = 4;

  /** A message that quotes another one escapes its escapes. */
  private static final int ESCAPE_DEPTH = 2;

  // In these patterns, # stands for a hex digit, and % for the prefix of a byte.
  private static final String UTF8_BYTES =
      "%(?i:(?:c[2-9a-f]|d#)~|e#~~|f[0-4]~~~|##)".replace("~", "%[89ab]#");
  private static final String OTHERS =
      "|\\\\u[dD][89abAB]##\\\\u[dD][c-fC-F]##|\\\\u####|\\\\U00(?:0#|10)####|\\\\.";

  /** Each matches one character, escaped or not. \xc3\xa9 is one in Go, and two in Python. */
  private static final Pattern[] TOKENS = {
    token(UTF8_BYTES), token(UTF8_BYTES.replace("%", "\\\\x") + OTHERS), token("\\\\x##" + OTHERS)
  };

  /** They are folded. A short secret is its only fragment. */
  private final Set<String> fragments = new HashSet<>();

  /** Has the indexes of the reason's code points that are removed. */
  private final BitSet hidden = new BitSet();

  private Redactor(Collection<String> secrets) {
    for (String secret : secrets) {
      int[] folded = secret.codePoints().map(Redactor::fold).toArray();
      int length = Math.min(FRAGMENT_LENGTH, folded.length);
      for (int start = 0; start + length <= folded.length; start++) {
        fragments.add(new String(folded, start, length));
      }
    }
  }

  /**
   * Returns the reason with {@code ***} in place of each secret and each of its fragments, also of
   * escaped ones.
   */
  public static String redact(String reason, Collection<String> secrets) {
    int[] text = reason.codePoints().toArray();
    Redactor redactor = new Redactor(secrets);
    redactor.scan(text, IntStream.rangeClosed(0, text.length).toArray(), ESCAPE_DEPTH);
    StringBuilder result = new StringBuilder();
    for (int i = 0; i < text.length; i++) {
      if (!redactor.hidden.get(i)) {
        result.appendCodePoint(text[i]);
      } else if (i == 0 || !redactor.hidden.get(i - 1)) {
        result.append("***");
      }
    }
    return result.toString();
  }

  /**
   * Hides the fragments in the text and in its unescaped forms.
   *
   * @param offsets the positions in the reason of the text's code points and of its end
   */
  private void scan(int[] text, int[] offsets, int depth) {
    int[] folded = Arrays.stream(text).map(Redactor::fold).toArray();
    for (int start = 0; start < folded.length; start++) {
      for (int end = start + 1; end <= Math.min(start + FRAGMENT_LENGTH, folded.length); end++) {
        boolean isWhole = !isInsideWord(folded, start) && !isInsideWord(folded, end);
        if ((isWhole || end - start == FRAGMENT_LENGTH)
            && fragments.contains(new String(folded, start, end - start))) {
          hidden.set(offsets[start], offsets[end]);
        }
      }
    }
    if (depth > 0) {
      for (Pattern token : TOKENS) {
        scanUnescaped(token, text, offsets, depth - 1);
      }
    }
  }

  private void scanUnescaped(Pattern token, int[] text, int[] offsets, int depth) {
    IntStream.Builder unescaped = IntStream.builder();
    IntStream.Builder starts = IntStream.builder();
    int index = 0;
    Matcher matcher = token.matcher(new String(text, 0, text.length));
    while (matcher.find()) {
      int[] escape = matcher.group().codePoints().toArray();
      unescaped.add(escape.length > 2 ? decodeHex(matcher.group()) : unescape(escape));
      starts.add(offsets[index]);
      index += escape.length;
    }
    int[] next = unescaped.build().toArray();
    if (next.length < text.length) {
      scan(next, starts.add(offsets[text.length]).build().toArray(), depth);
    }
  }

  private static Pattern token(String escapes) {
    return Pattern.compile(escapes.replace("#", "\\p{XDigit}") + "|.", Pattern.DOTALL);
  }

  /** Takes a character, or a backslash and a character. */
  private static int unescape(int... escape) {
    int control = escape.length == 2 ? "abtnvfr".indexOf(escape[1]) : -1;
    return control >= 0 ? '\7' + control : escape[escape.length - 1];
  }

  private static int decodeHex(String escape) {
    String digits = escape.replaceAll("%|\\\\.", "");
    if (escape.charAt(1) == 'U') {
      return Integer.parseInt(digits, 16);
    }
    byte[] bytes = new byte[digits.length() / 2];
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = (byte) Integer.parseInt(digits.substring(2 * i, 2 * i + 2), 16);
    }
    boolean isUtf16 = escape.charAt(1) == 'u';
    return new String(bytes, isUtf16 ? UTF_16BE : bytes.length > 1 ? UTF_8 : ISO_8859_1)
        .codePointAt(0);
  }

  /** Programs change the case of what they quote, and a query has "+" for a space. */
  private static int fold(int character) {
    return character == '+' ? ' ' : character < 0x80 ? Character.toLowerCase(character) : character;
  }

  private static boolean isInsideWord(int[] folded, int index) {
    if (index == 0 || index == folded.length) {
      return false;
    }
    int low = Math.min(folded[index - 1], folded[index]);
    int high = Math.max(folded[index - 1], folded[index]);
    return low >= 'a' && high <= 'z' || low >= '0' && high <= '9';
  }
}
