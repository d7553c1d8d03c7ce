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
struct FreeWith {
  template <class T>
  void operator()(T* object) const {
    kFree(object);
  }
};
using CertificatePointer = std::unique_ptr<X509, FreeWith<X509_free>>;
using KeyPointer = std::unique_ptr<EVP_PKEY, FreeWith<EVP_PKEY_free>>;
using BioPointer = std::unique_ptr<BIO, FreeWith<BIO_free>>;
using NamesPointer = std::unique_ptr<GENERAL_NAMES, FreeWith<GENERAL_NAMES_free>>;

constexpr std::chrono::hours kClockDifference{1};

std::unexpected<Error> openssl_failed(std::string_view doing) {
  std::array<char, 256> reason{"unknown"};
  if (const unsigned long code = ERR_get_error(); code != 0) ERR_error_string_n(code, reason.data(), reason.size());
  ERR_clear_error();
  return fail(Code::internal, fmt::format("{}: {}", doing, reason.data()));
}

BioPointer reader_of(std::string_view text) {
  return BioPointer(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}
CertificatePointer certificate_in(std::string_view pem) {
  CertificatePointer certificate(PEM_read_bio_X509(reader_of(pem).get(), nullptr, nullptr, nullptr));
  ERR_clear_error();
  return certificate;
}
KeyPointer key_in(std::string_view pem) {
  KeyPointer key(PEM_read_bio_PrivateKey(reader_of(pem).get(), nullptr, nullptr, nullptr));
  ERR_clear_error();
  return key;
}

template <class Write>
std::string pem_by(const Write& write) {
  const BioPointer memory(BIO_new(BIO_s_mem()));
  write(memory.get());
  char* text = nullptr;
  const long size = BIO_get_mem_data(memory.get(), &text);
  return size > 0 ? std::string(text, static_cast<std::size_t>(size)) : std::string();
}

KeyPair pem_of(X509* certificate, EVP_PKEY* key) {
  return {.certificate = pem_by([&](BIO* to) { PEM_write_bio_X509(to, certificate); }),
          .key = pem_by([&](BIO* to) { PEM_write_bio_PrivateKey(to, key, nullptr, nullptr, 0, nullptr, nullptr); })};
}

bool extend(X509* certificate, X509* issuer, int kind, const char* value) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  X509_EXTENSION* extension = X509V3_EXT_conf_nid(nullptr, &context, kind, value);
  const bool added = extension != nullptr && X509_add_ext(certificate, extension, -1) == 1;
  X509_EXTENSION_free(extension);
  return added;
}

// Sets the names directly. OpenSSL would parse a text, and a crafted name could then add another one.
bool add_subject_names(X509* certificate, const std::vector<std::string>& names) {
  const NamesPointer all(GENERAL_NAMES_new());
  for (const std::string& name : names) {
    GENERAL_NAME* one = GENERAL_NAME_new();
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
    GENERAL_NAME_set0_value(one, size != 0 ? GEN_IPADD : GEN_DNS, text);
    sk_GENERAL_NAME_push(all.get(), one);
  }
  return X509_add1_ext_i2d(certificate, NID_subject_alt_name, all.get(), 0, 0) == 1;
}

void set_time(ASN1_TIME* time, Wall at) {
  ASN1_TIME_set(time, std::chrono::system_clock::to_time_t(std::chrono::time_point_cast<std::chrono::seconds>(at)));
}

// Everything except the extensions, which differ between an authority and a server.
CertificatePointer begin_certificate(std::string_view name, EVP_PKEY* key, Wall now, std::chrono::days valid) {
  CertificatePointer certificate(X509_new());
  std::array<unsigned char, 16> serial{};
  RAND_bytes(serial.data(), serial.size());
  serial[0] = static_cast<unsigned char>((serial[0] & 0x7f) | 0x40);  // positive, and always 16 bytes long
  const std::unique_ptr<BIGNUM, FreeWith<BN_free>> number(BN_bin2bn(serial.data(), serial.size(), nullptr));
  BN_to_ASN1_INTEGER(number.get(), X509_get_serialNumber(certificate.get()));
  X509_set_version(certificate.get(), X509_VERSION_3);
  set_time(X509_getm_notBefore(certificate.get()), now - kClockDifference);
  set_time(X509_getm_notAfter(certificate.get()), now + valid);
  X509_set_pubkey(certificate.get(), key);
  constexpr int kLongestName = 64;
  X509_NAME_add_entry_by_NID(X509_get_subject_name(certificate.get()), NID_commonName, MBSTRING_UTF8,
                             reinterpret_cast<const unsigned char*>(name.data()),
                             std::min(static_cast<int>(name.size()), kLongestName), -1, 0);
  return certificate;
}

}  // namespace

Result<KeyPair> make_certificate_authority(std::string_view name, Wall now, std::chrono::days valid,
                                           std::string_view key) {
  const KeyPointer own = key.empty() ? KeyPointer(EVP_EC_gen("P-256")) : key_in(key);
  if (!own) return openssl_failed("create the CA key");
  const CertificatePointer certificate = begin_certificate(name, own.get(), now, valid);
  X509* const made = certificate.get();
  X509_set_issuer_name(made, X509_get_subject_name(made));
  if (!extend(made, made, NID_basic_constraints, "critical,CA:TRUE,pathlen:0") ||
      !extend(made, made, NID_key_usage, "critical,keyCertSign,cRLSign") ||
      !extend(made, made, NID_subject_key_identifier, "hash") || X509_sign(made, own.get(), EVP_sha256()) == 0)
    return openssl_failed("create the CA certificate");
  return pem_of(made, own.get());
}

Result<KeyPair> issue_certificate(const KeyPair& authority, const std::vector<std::string>& names, Wall now,
                                  std::chrono::days valid, std::string_view unit) {
  const CertificatePointer issuer = certificate_in(authority.certificate);
  const KeyPointer signer = key_in(authority.key), own(EVP_EC_gen("P-256"));
  if (!issuer || !signer || !own || names.empty()) return openssl_failed("read the CA");
  const CertificatePointer certificate = begin_certificate(names.front(), own.get(), now, valid);
  X509* const made = certificate.get();
  X509_set_issuer_name(made, X509_get_subject_name(issuer.get()));
  if (!unit.empty() && X509_NAME_add_entry_by_NID(X509_get_subject_name(made), NID_organizationalUnitName,
                                                  MBSTRING_UTF8, reinterpret_cast<const unsigned char*>(unit.data()),
                                                  static_cast<int>(unit.size()), -1, 0) != 1)
    return openssl_failed("make a certificate");
  if (!extend(made, issuer.get(), NID_basic_constraints, "critical,CA:FALSE") ||
      !extend(made, issuer.get(), NID_key_usage, "critical,digitalSignature") ||
      !extend(made, issuer.get(), NID_ext_key_usage, "serverAuth,clientAuth") ||
      !extend(made, issuer.get(), NID_subject_key_identifier, "hash") ||
      !extend(made, issuer.get(), NID_authority_key_identifier, "keyid:always") || !add_subject_names(made, names) ||
      X509_sign(made, signer.get(), EVP_sha256()) == 0)
    return openssl_failed("make a certificate");
  return pem_of(made, own.get());
}

Result<CertificateInfo> read_certificate(std::string_view pem) {
  const CertificatePointer certificate = certificate_in(pem);
  if (!certificate) return fail(errors::NoPemCertificate{});
  return certificate_info(certificate.get());
}

bool is_signed_by(const KeyPair& certificate, std::string_view authority) {
  const CertificatePointer one = certificate_in(certificate.certificate), issuer = certificate_in(authority);
  const KeyPointer key = key_in(certificate.key);
  if (!one || !issuer || !key) return false;
  const bool is =
      X509_check_private_key(one.get(), key.get()) == 1 && X509_verify(one.get(), X509_get0_pubkey(issuer.get())) == 1;
  ERR_clear_error();
  return is;
}

}  // namespace cc
