package io.github.configcenter;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/** Reads the PEM files of the settings, which the JDK's key stores do not. */
final class Tls {
  private Tls() {}

  /**
   * Reads the files again, because they can be renewed while the program runs. Throws
   * SettingsException.
   */
  static SSLSocketFactory socketFactory(Settings settings) {
    Path file = settings.caFile;
    try {
      if (settings.caFile == null && settings.certFile == null) {
        return SSLContext.getDefault().getSocketFactory();
      }
      TrustManager[] trust = file == null ? null : trustManagers(certificates(file));
      KeyManager[] keys = null;
      if (settings.certFile != null) {
        file = settings.certFile;
        Certificate[] chain = certificates(file);
        file = settings.certKeyFile;
        keys = keyManagers(privateKey(file, chain[0]), chain);
      }
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keys, trust, null);
      return context.getSocketFactory();
    } catch (IOException | GeneralSecurityException | IllegalArgumentException error) {
      throw new SettingsException(
          "Cannot load "
              + (file == null ? "the JVM's trust store" : file)
              + ": "
              + error
              + ". Use PEM files, and a key without a password.");
    }
  }

  private static TrustManager[] trustManagers(Certificate[] authorities)
      throws IOException, GeneralSecurityException {
    KeyStore store = emptyStore();
    for (Certificate authority : authorities) {
      store.setCertificateEntry("authority-" + store.size(), authority);
    }
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    return factory.getTrustManagers();
  }

  private static KeyManager[] keyManagers(PrivateKey key, Certificate[] chain)
      throws IOException, GeneralSecurityException {
    KeyStore store = emptyStore();
    store.setKeyEntry("client", key, new char[0], chain);
    KeyManagerFactory factory =
        KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    factory.init(store, new char[0]);
    return factory.getKeyManagers();
  }

  private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
    // It never leaves the memory, and PKCS12 would spend time on deriving keys.
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    return store;
  }

  private static Certificate[] certificates(Path file)
      throws IOException, GeneralSecurityException {
    List<Certificate> certificates = new ArrayList<>();
    for (byte[] block : blocks(file, "CERTIFICATE")) {
      certificates.add(
          CertificateFactory.getInstance("X.509")
              .generateCertificate(new ByteArrayInputStream(block)));
    }
    if (certificates.isEmpty()) {
      throw new IOException("it has no certificate");
    }
    return certificates.toArray(new Certificate[0]);
  }

  static PrivateKey privateKey(Path file, Certificate certificate)
      throws IOException, GeneralSecurityException {
    List<byte[]> keys = blocks(file, "PRIVATE KEY");
    // The JDK only reads PKCS #8, but cert-manager writes the older formats by default. PKCS #8
    // wraps them together with the algorithm, which is the first element of the public key.
    for (byte[] key : blocks(file, "(?:RSA|EC) PRIVATE KEY")) {
      byte[] publicKey = certificate.getPublicKey().getEncoded();
      int start = 2 + (publicKey[1] < 0 ? publicKey[1] & 0x7f : 0);
      byte[] algorithm = Arrays.copyOfRange(publicKey, start, start + 2 + publicKey[start + 1]);
      byte[] version = {2, 1, 0};
      keys.add(derElement(0x30, version, algorithm, derElement(0x04, key)));
    }
    if (keys.isEmpty()) {
      throw new IOException("it has no unencrypted key");
    }
    return KeyFactory.getInstance(certificate.getPublicKey().getAlgorithm())
        .generatePrivate(new PKCS8EncodedKeySpec(keys.get(0)));
  }

  private static byte[] derElement(int tag, byte[]... parts) throws IOException {
    int length = Stream.of(parts).mapToInt(part -> part.length).sum();
    int lengthBytes = length < 0x80 ? 0 : length < 0x100 ? 1 : 2;
    ByteArrayOutputStream element = new ByteArrayOutputStream();
    element.write(tag);
    element.write(lengthBytes == 0 ? length : 0x80 | lengthBytes);
    for (int index = lengthBytes - 1; index >= 0; index--) {
      element.write(length >> 8 * index);
    }
    for (byte[] part : parts) {
      element.write(part);
    }
    return element.toByteArray();
  }

  private static List<byte[]> blocks(Path file, String label) throws IOException {
    Matcher block =
        Pattern.compile("-----BEGIN " + label + "-----([^-]+)-----END")
            .matcher(new String(Files.readAllBytes(file), ISO_8859_1));
    List<byte[]> blocks = new ArrayList<>();
    while (block.find()) {
      blocks.add(Base64.getMimeDecoder().decode(block.group(1)));
    }
    return blocks;
  }
}
