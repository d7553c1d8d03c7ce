#include "base/crypto/test_certificate.h"

#include <cstdio>
#include <memory>
#include <utility>

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

namespace cc {
namespace {

void add_x509_extension(X509* certificate, X509* issuer, int nid, const std::string& value) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  X509_EXTENSION* extension = X509V3_EXT_conf_nid(nullptr, &context, nid, value.c_str());
  X509_add_ext(certificate, extension, -1);
  X509_EXTENSION_free(extension);
}

void save_pem(const Path& path, X509* certificate, EVP_PKEY* key) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "w"), std::fclose);
  if (certificate != nullptr) PEM_write_X509(file.get(), certificate);
  if (key != nullptr) PEM_write_PrivateKey(file.get(), key, nullptr, nullptr, 0, nullptr, nullptr);
}

}  // namespace

TestCertificateAuthority::TestCertificateAuthority(Path directory)
    : directory_(std::move(directory)), key_(EVP_EC_gen("P-256")) {
  certificate_ = make_certificate("Test CA", key_, key_, nullptr, "", 3600, "");
  save_pem(directory_ / "ca.pem", certificate_, nullptr);
}

TestCertificateAuthority::~TestCertificateAuthority() {
  X509_free(certificate_);
  EVP_PKEY_free(key_);
}

void TestCertificateAuthority::issue(const std::string& name, const std::string& alt_names, long validity_seconds,
                                     const std::string& organizational_unit) {
  EVP_PKEY* key = EVP_EC_gen("P-256");
  X509* certificate = make_certificate(name, key, key_, certificate_, alt_names, validity_seconds, organizational_unit);
  save_pem(certificate_file(name), certificate, nullptr);
  save_pem(key_file(name), nullptr, key);
  X509_free(certificate);
  EVP_PKEY_free(key);
}

X509* TestCertificateAuthority::make_certificate(const std::string& name, EVP_PKEY* key, EVP_PKEY* signing_key,
                                                 X509* issuer, const std::string& alt_names, long validity_seconds,
                                                 const std::string& organizational_unit) {
  X509* certificate = X509_new();
  X509_set_version(certificate, X509_VERSION_3);
  ASN1_INTEGER_set(X509_get_serialNumber(certificate), ++serial_);
  X509_gmtime_adj(X509_getm_notBefore(certificate), -3600);
  X509_gmtime_adj(X509_getm_notAfter(certificate), validity_seconds);
  X509_set_pubkey(certificate, key);
  X509_NAME* subject = X509_get_subject_name(certificate);
  const auto add = [&](const char* field, const std::string& value) {
    X509_NAME_add_entry_by_txt(subject, field, MBSTRING_UTF8, reinterpret_cast<const unsigned char*>(value.c_str()), -1,
                               -1, 0);
  };
  if (!organizational_unit.empty()) add("OU", organizational_unit);
  add("CN", name);
  X509_set_issuer_name(certificate, issuer == nullptr ? subject : X509_get_subject_name(issuer));
  add_x509_extension(certificate, issuer == nullptr ? certificate : issuer, NID_basic_constraints,
                     issuer == nullptr ? "critical,CA:TRUE" : "CA:FALSE");
  if (!alt_names.empty()) add_x509_extension(certificate, issuer, NID_subject_alt_name, alt_names);
  X509_sign(certificate, signing_key, EVP_sha256());
  return certificate;
}

}  // namespace cc
