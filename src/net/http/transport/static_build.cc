#include "net/http/transport/static_build.h"

#include <unistd.h>

#include <cstdlib>

#include <nss.h>
#include <openssl/crypto.h>
#include <openssl/x509.h>

namespace cc::http {

void disable_dynamic_module_loading() {
  ::__nss_configure_lookup("hosts", "files dns");
  ::__nss_configure_lookup("passwd", "files");
  ::__nss_configure_lookup("group", "files");
  OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr);
}

std::string find_system_ca_bundle(const std::string& fallback_path) {
  if (std::getenv(X509_get_default_cert_file_env()) != nullptr ||
      std::getenv(X509_get_default_cert_dir_env()) != nullptr)
    return "";
  if (::access(X509_get_default_cert_file(), R_OK) == 0) return "";
  for (const char* file : {"/etc/ssl/certs/ca-certificates.crt",                 // Debian, Ubuntu, Alpine
                           "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // RHEL, Fedora
                           "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"})
    if (::access(file, R_OK) == 0) return file;
  return fallback_path;
}

}  // namespace cc::http
