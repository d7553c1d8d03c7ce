#include "base/crypto/certificate_authority.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

namespace cc {
namespace {

using std::chrono::days;
using testing::ElementsAre;

constexpr Timestamp kToday = std::chrono::sys_days(std::chrono::year(2026) / 12 / 23);

// OpenSSL's result of verifying the certificate for that name or address at that time, as a client does.
std::string verdict(const std::string& certificate, const std::string& authority, const std::string& name,
                    Timestamp at) {
  const auto read = [](const std::string& pem) {
    BIO* text = BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()));
    X509* x509 = PEM_read_bio_X509(text, nullptr, nullptr, nullptr);
    BIO_free(text);
    return x509;
  };
  X509 *const presented = read(certificate), *const trusted = read(authority);
  X509_STORE* store = X509_STORE_new();
  X509_STORE_add_cert(store, trusted);
  X509_STORE_CTX* context = X509_STORE_CTX_new();
  X509_STORE_CTX_init(context, store, presented, nullptr);
  X509_VERIFY_PARAM* params = X509_STORE_CTX_get0_param(context);
  X509_VERIFY_PARAM_set_purpose(params, X509_PURPOSE_SSL_SERVER);
  X509_VERIFY_PARAM_set_time(params, std::chrono::system_clock::to_time_t(at));
  if (X509_VERIFY_PARAM_set1_ip_asc(params, name.c_str()) != 1)
    X509_VERIFY_PARAM_set1_host(params, name.data(), name.size());
  X509_verify_cert(context);
  std::string message = X509_verify_cert_error_string(X509_STORE_CTX_get_error(context));
  X509_STORE_CTX_free(context);
  X509_STORE_free(store);
  X509_free(presented);
  X509_free(trusted);
  return message;
}

TEST(CertificateAuthority, SignsCertificatesForNamesAndAddresses) {
  const CertificateAndKey authority = make_certificate_authority("shop", kToday, days(3650)).value();
  const std::vector<std::string> names{"app1", "10.0.0.21", "fd00::21", "app1.example.org"};
  const CertificateAndKey leaf = issue_certificate(authority, names, kToday, days(365)).value();
  EXPECT_EQ(parse_certificate(leaf.certificate_pem)->alt_names, names);
  EXPECT_EQ(parse_certificate(leaf.certificate_pem)->not_after, kToday + days(365));
  EXPECT_TRUE(is_signed_by(leaf, authority.certificate_pem));
  for (const std::string& name : names)
    EXPECT_EQ(verdict(leaf.certificate_pem, authority.certificate_pem, name, kToday + days(1)), "ok") << name;
  EXPECT_THAT(verdict(leaf.certificate_pem, authority.certificate_pem, "app2", kToday), testing::HasSubstr("hostname"));
  EXPECT_THAT(verdict(leaf.certificate_pem, authority.certificate_pem, "10.0.0.22", kToday),
              testing::HasSubstr("IP address"));
  EXPECT_THAT(verdict(leaf.certificate_pem, authority.certificate_pem, "app1", kToday + days(366)),
              testing::HasSubstr("expired"));
}

TEST(CertificateAuthority, RejectsCertificatesOfAnotherAuthority) {
  const CertificateAndKey authority = make_certificate_authority("shop", kToday, days(3650)).value();
  const CertificateAndKey other = make_certificate_authority("shop", kToday, days(3650)).value();
  const CertificateAndKey leaf = issue_certificate(authority, {"app1"}, kToday, days(365)).value();
  EXPECT_FALSE(is_signed_by(leaf, other.certificate_pem));
  EXPECT_FALSE(
      is_signed_by({.certificate_pem = leaf.certificate_pem, .key_pem = other.key_pem}, authority.certificate_pem));
}

TEST(CertificateAuthority, KeepsItsKeyAtRenewalSoThatBothAreTrusted) {
  const CertificateAndKey before = make_certificate_authority("shop", kToday, days(365)).value();
  const CertificateAndKey after =
      make_certificate_authority("shop", kToday + days(300), days(3650), before.key_pem).value();
  const CertificateAndKey old_leaf = issue_certificate(before, {"app1"}, kToday, days(400)).value();
  const CertificateAndKey new_leaf = issue_certificate(after, {"app1"}, kToday + days(300), days(400)).value();
  const Timestamp between = kToday + days(310);
  EXPECT_EQ(verdict(old_leaf.certificate_pem, after.certificate_pem, "app1", between), "ok");
  EXPECT_EQ(verdict(new_leaf.certificate_pem, before.certificate_pem, "app1", between), "ok");
}

TEST(CertificateAuthority, EscapesNames) {
  const CertificateAndKey authority = make_certificate_authority("shop", kToday, days(3650)).value();
  const CertificateAndKey leaf = issue_certificate(authority, {"a,DNS:bank.example.org"}, kToday, days(1)).value();
  EXPECT_THAT(parse_certificate(leaf.certificate_pem)->alt_names, ElementsAre("a,DNS:bank.example.org"));
}

TEST(CertificateAuthority, RejectsTextWithoutACertificate) {
  EXPECT_EQ(parse_certificate("hello").error().code, Code::invalid_argument);
  EXPECT_FALSE(issue_certificate({}, {"app1"}, kToday, days(1)));
}

}  // namespace
}  // namespace cc
