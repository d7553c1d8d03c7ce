// Creates certificates for tests: a CA and certificates signed by it.
#pragma once

#include <string>

#include "base/system/file.h"

struct evp_pkey_st;
struct x509_st;

namespace cc {

class TestCertificateAuthority {
 public:
  explicit TestCertificateAuthority(Path directory);
  ~TestCertificateAuthority();
  TestCertificateAuthority(const TestCertificateAuthority&) = delete;
  TestCertificateAuthority& operator=(const TestCertificateAuthority&) = delete;

  std::string ca_file() const { return (directory_ / "ca.pem").string(); }
  std::string certificate_file(const std::string& name) const { return (directory_ / (name + ".pem")).string(); }
  std::string key_file(const std::string& name) const { return (directory_ / (name + ".key")).string(); }
  // Writes <name>.pem and <name>.key, replacing existing files. The certificate is valid from an hour ago until
  // `validity_seconds` from now. `alt_names` uses OpenSSL's subjectAltName syntax.
  void issue(const std::string& name, const std::string& alt_names = "IP:127.0.0.1,DNS:localhost",
             long validity_seconds = 3600, const std::string& organizational_unit = "");

 private:
  x509_st* make_certificate(const std::string& name, evp_pkey_st* key, evp_pkey_st* signing_key, x509_st* issuer,
                            const std::string& alt_names, long validity_seconds,
                            const std::string& organizational_unit);

  Path directory_;
  evp_pkey_st* key_;
  x509_st* certificate_ = nullptr;
  long serial_ = 0;
};

}  // namespace cc
