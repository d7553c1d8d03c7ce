package io.github.configcenter;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TlsTest {
  @TempDir Path directory;

  @Test
  void keysInOlderFormatsAreRead() throws Exception {
    for (String algorithm : Arrays.asList("rsa:2048", "ec -pkeyopt ec_paramgen_curve:P-256")) {
      openssl(
          "req -x509 -nodes -subj /CN=a -keyout new.pem -out certificate.pem -newkey " + algorithm);
      openssl("pkey -traditional -in new.pem -out old.pem");
      Certificate certificate =
          CertificateFactory.getInstance("X.509")
              .generateCertificate(
                  new ByteArrayInputStream(
                      Files.readAllBytes(directory.resolve("certificate.pem"))));
      Signature signature =
          Signature.getInstance(algorithm.startsWith("rsa") ? "SHA256withRSA" : "SHA256withECDSA");
      signature.initSign(Tls.privateKey(directory.resolve("old.pem"), certificate));
      byte[] signed = signature.sign();
      signature.initVerify(certificate);
      assertTrue(signature.verify(signed));
    }
  }

  private void openssl(String arguments) throws Exception {
    assertEquals(
        0,
        new ProcessBuilder(("openssl " + arguments).split(" "))
            .directory(directory.toFile())
            .start()
            .waitFor());
  }
}
