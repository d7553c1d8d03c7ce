#include "base/crypto/certificate_authority.h"

#include <arpa/inet.h>

#include <array>
#include <ctime>
#include <memory>

#include <fmt/format.h>
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include "base/crypto/errors.h"

namespace cc {
namespace {

template <auto kFree>
struct OpenSslDeleter {
  template <class T>
  void operator()(T* object) const {
    kFree(object);
  }
};
using X509Ptr = std::unique_ptr<X509, OpenSslDeleter<X509_free>>;
using PrivateKeyPtr = std::unique_ptr<EVP_PKEY, OpenSslDeleter<EVP_PKEY_free>>;
using BioPtr = std::unique_ptr<BIO, OpenSslDeleter<BIO_free>>;
using GeneralNamesPtr = std::unique_ptr<GENERAL_NAMES, OpenSslDeleter<GENERAL_NAMES_free>>;

constexpr std::chrono::hours kMaxClockSkew{1};

std::unexpected<Error> openssl_error(std::string_view operation) {
  std::array<char, 256> reason{"unknown"};
  if (const unsigned long code = ERR_get_error(); code != 0) ERR_error_string_n(code, reason.data(), reason.size());
  ERR_clear_error();
  return fail(Code::internal, fmt::format("{}: {}", operation, reason.data()));
}

BioPtr make_memory_bio(std::string_view text) {
  return BioPtr(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}
X509Ptr decode_certificate(std::string_view pem) {
  X509Ptr certificate(PEM_read_bio_X509(make_memory_bio(pem).get(), nullptr, nullptr, nullptr));
  ERR_clear_error();
  return certificate;
}
PrivateKeyPtr decode_private_key(std::string_view pem) {
  PrivateKeyPtr key(PEM_read_bio_PrivateKey(make_memory_bio(pem).get(), nullptr, nullptr, nullptr));
  ERR_clear_error();
  return key;
}

template <class Write>
std::string write_pem(const Write& write) {
  const BioPtr memory(BIO_new(BIO_s_mem()));
  write(memory.get());
  char* text = nullptr;
  const long size = BIO_get_mem_data(memory.get(), &text);
  return size > 0 ? std::string(text, static_cast<std::size_t>(size)) : std::string();
}

CertificateAndKey encode_pem(X509* certificate, EVP_PKEY* key) {
  return {.certificate_pem = write_pem([&](BIO* bio) { PEM_write_bio_X509(bio, certificate); }),
          .key_pem =
              write_pem([&](BIO* bio) { PEM_write_bio_PrivateKey(bio, key, nullptr, nullptr, 0, nullptr, nullptr); })};
}

bool add_extension(X509* certificate, X509* issuer, int nid, const char* value) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  X509_EXTENSION* extension = X509V3_EXT_conf_nid(nullptr, &context, nid, value);
  const bool added = extension != nullptr && X509_add_ext(certificate, extension, -1) == 1;
  X509_EXTENSION_free(extension);
  return added;
}

// Builds the extension directly. With OpenSSL's text syntax, a crafted name could inject another name.
bool add_subject_names(X509* certificate, const std::vector<std::string>& names) {
  const GeneralNamesPtr alt_names(GENERAL_NAMES_new());
  for (const std::string& name : names) {
    GENERAL_NAME* alt_name = GENERAL_NAME_new();
    std::array<unsigned char, sizeof(in6_addr)> address{};
    const int size = ::inet_pton(AF_INET, name.c_str(), address.data()) == 1    ? 4
                     : ::inet_pton(AF_INET6, name.c_str(), address.data()) == 1 ? 16
                                                                                : 0;
    ASN1_STRING* text = size != 0 ? ASN1_OCTET_STRING_new() : ASN1_IA5STRING_new();
    if (size != 0) {
      ASN1_STRING_set(text, address.data(), size);
    } else {
      ASN1_STRING_set(text, name.data(), static_cast<int>(name.size()));
    }
    GENERAL_NAME_set0_value(alt_name, size != 0 ? GEN_IPADD : GEN_DNS, text);
    sk_GENERAL_NAME_push(alt_names.get(), alt_name);
  }
  return X509_add1_ext_i2d(certificate, NID_subject_alt_name, alt_names.get(), 0, 0) == 1;
}

void set_time(ASN1_TIME* time, Timestamp timestamp) {
  ASN1_TIME_set(time,
                std::chrono::system_clock::to_time_t(std::chrono::time_point_cast<std::chrono::seconds>(timestamp)));
}

// Leaves the issuer, extensions and signature to the caller, since they differ between a CA and a leaf.
X509Ptr make_base_certificate(std::string_view name, EVP_PKEY* key, Timestamp now, std::chrono::days validity) {
  X509Ptr certificate(X509_new());
  std::array<unsigned char, 16> serial{};
  RAND_bytes(serial.data(), serial.size());
  serial[0] = static_cast<unsigned char>((serial[0] & 0x7f) | 0x40);  // positive, and always 16 bytes long
  const std::unique_ptr<BIGNUM, OpenSslDeleter<BN_free>> number(BN_bin2bn(serial.data(), serial.size(), nullptr));
  BN_to_ASN1_INTEGER(number.get(), X509_get_serialNumber(certificate.get()));
  X509_set_version(certificate.get(), X509_VERSION_3);
  set_time(X509_getm_notBefore(certificate.get()), now - kMaxClockSkew);
  set_time(X509_getm_notAfter(certificate.get()), now + validity);
  X509_set_pubkey(certificate.get(), key);
  constexpr int kMaxCommonNameBytes = 64;
  X509_NAME_add_entry_by_NID(X509_get_subject_name(certificate.get()), NID_commonName, MBSTRING_UTF8,
                             reinterpret_cast<const unsigned char*>(name.data()),
                             std::min(static_cast<int>(name.size()), kMaxCommonNameBytes), -1, 0);
  return certificate;
}

}  // namespace

Result<CertificateAndKey> make_certificate_authority(std::string_view common_name, Timestamp now,
                                                     std::chrono::days validity, std::string_view existing_key_pem) {
  const PrivateKeyPtr private_key =
      existing_key_pem.empty() ? PrivateKeyPtr(EVP_EC_gen("P-256")) : decode_private_key(existing_key_pem);
  if (!private_key) return openssl_error("create the CA key");
  const X509Ptr certificate = make_base_certificate(common_name, private_key.get(), now, validity);
  X509* const x509 = certificate.get();
  X509_set_issuer_name(x509, X509_get_subject_name(x509));
  if (!add_extension(x509, x509, NID_basic_constraints, "critical,CA:TRUE,pathlen:0") ||
      !add_extension(x509, x509, NID_key_usage, "critical,keyCertSign,cRLSign") ||
      !add_extension(x509, x509, NID_subject_key_identifier, "hash") ||
      X509_sign(x509, private_key.get(), EVP_sha256()) == 0)
    return openssl_error("create the CA certificate");
  return encode_pem(x509, private_key.get());
}

Result<CertificateAndKey> issue_certificate(const CertificateAndKey& authority,
                                            const std::vector<std::string>& subject_names, Timestamp now,
                                            std::chrono::days validity, std::string_view organizational_unit) {
  const X509Ptr issuer = decode_certificate(authority.certificate_pem);
  const PrivateKeyPtr signer = decode_private_key(authority.key_pem), private_key(EVP_EC_gen("P-256"));
  if (!issuer || !signer || !private_key || subject_names.empty()) return openssl_error("read the CA");
  const X509Ptr certificate = make_base_certificate(subject_names.front(), private_key.get(), now, validity);
  X509* const x509 = certificate.get();
  X509_set_issuer_name(x509, X509_get_subject_name(issuer.get()));
  if (!organizational_unit.empty() &&
      X509_NAME_add_entry_by_NID(X509_get_subject_name(x509), NID_organizationalUnitName, MBSTRING_UTF8,
                                 reinterpret_cast<const unsigned char*>(organizational_unit.data()),
                                 static_cast<int>(organizational_unit.size()), -1, 0) != 1)
    return openssl_error("make a certificate");
  if (!add_extension(x509, issuer.get(), NID_basic_constraints, "critical,CA:FALSE") ||
      !add_extension(x509, issuer.get(), NID_key_usage, "critical,digitalSignature") ||
      !add_extension(x509, issuer.get(), NID_ext_key_usage, "serverAuth,clientAuth") ||
      !add_extension(x509, issuer.get(), NID_subject_key_identifier, "hash") ||
      !add_extension(x509, issuer.get(), NID_authority_key_identifier, "keyid:always") ||
      !add_subject_names(x509, subject_names) || X509_sign(x509, signer.get(), EVP_sha256()) == 0)
    return openssl_error("make a certificate");
  return encode_pem(x509, private_key.get());
}

Result<CertificateInfo> parse_certificate(std::string_view pem) {
  const X509Ptr certificate = decode_certificate(pem);
  if (!certificate) return fail(errors::NoPemCertificate{});
  return certificate_info(certificate.get());
}

bool is_signed_by(const CertificateAndKey& certificate, std::string_view authority_pem) {
  const X509Ptr leaf = decode_certificate(certificate.certificate_pem), issuer = decode_certificate(authority_pem);
  const PrivateKeyPtr key = decode_private_key(certificate.key_pem);
  if (!leaf || !issuer || !key) return false;
  const bool verified = X509_check_private_key(leaf.get(), key.get()) == 1 &&
                        X509_verify(leaf.get(), X509_get0_pubkey(issuer.get())) == 1;
  ERR_clear_error();
  return verified;
}

}  // namespace cc
