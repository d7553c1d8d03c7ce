package io.github.configcenter;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/** The encryption of the copy on disk. docs/reference/client-protocol.md has the format. */
final class Encryption {
  private static final byte[] HEADER = "config-center copy 1\n".getBytes(US_ASCII);
  private static final String HMAC = "HmacSHA256";
  private static final int SALT_BYTES = 16;
  private static final int NONCE_BYTES = 12;
  private static final int TAG_BYTES = 16;
  private static final int NONCE_OFFSET = HEADER.length + SALT_BYTES;
  private static final int BODY_OFFSET = NONCE_OFFSET + NONCE_BYTES;

  private Encryption() {}

  static boolean isEncrypted(byte[] content) {
    return Arrays.equals(HEADER, Arrays.copyOf(content, HEADER.length));
  }

  static byte[] encrypt(byte[] body, String key) throws GeneralSecurityException {
    byte[] random = new byte[SALT_BYTES + NONCE_BYTES];
    new SecureRandom().nextBytes(random);
    byte[] content =
        ByteBuffer.allocate(BODY_OFFSET + body.length + TAG_BYTES).put(HEADER).put(random).array();
    cipher(Cipher.ENCRYPT_MODE, key, content).doFinal(body, 0, body.length, content, BODY_OFFSET);
    return content;
  }

  /** Returns null if the content is damaged, or was encrypted with another key. */
  static byte[] decrypt(byte[] content, String key) {
    if (content.length < BODY_OFFSET + TAG_BYTES) {
      return null;
    }
    try {
      return cipher(Cipher.DECRYPT_MODE, key, content)
          .doFinal(content, BODY_OFFSET, content.length - BODY_OFFSET);
    } catch (GeneralSecurityException notAuthentic) {
      return null;
    }
  }

  /**
   * Takes the salt and the nonce from the content. Java 8 lacks HKDF, so this derives its block.
   */
  private static Cipher cipher(int mode, String key, byte[] content)
      throws GeneralSecurityException {
    Mac mac = Mac.getInstance(HMAC);
    mac.init(new SecretKeySpec(content, HEADER.length, SALT_BYTES, HMAC));
    mac.init(new SecretKeySpec(mac.doFinal(key.getBytes(UTF_8)), HMAC));
    mac.update(HEADER);
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(
        mode,
        new SecretKeySpec(mac.doFinal(new byte[] {1}), "AES"),
        new GCMParameterSpec(TAG_BYTES * Byte.SIZE, content, NONCE_OFFSET, NONCE_BYTES));
    return cipher;
  }
}
