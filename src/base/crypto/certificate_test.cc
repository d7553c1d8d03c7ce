#include "base/crypto/certificate.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/ssl.h>

#include "base/crypto/test_certificate.h"
#include "base/system/file.h"
#include "base/test_errors.h"

namespace cc {
namespace {

TEST(Certificate, HasAnExpiryTime) {
  const TempDirectory directory;
  TestCertificateAuthority authority(directory.path());
  authority.issue("one");
  const std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_server_method()), SSL_CTX_free);
  EXPECT_FALSE(certificate_expiry(nullptr));
  EXPECT_FALSE(certificate_expiry(context.get()));
  ASSERT_EQ(SSL_CTX_use_certificate_chain_file(context.get(), authority.certificate_file("one").c_str()), 1);
  const auto expires = certificate_expiry(context.get());
  ASSERT_TRUE(expires);
  const Timestamp now = SystemClock().wall_time();
  EXPECT_GT(*expires, now);
  EXPECT_LT(*expires, now + std::chrono::years(100));
}

TEST(Certificate, IsNotReplacedByAnInvalidOneWhileItIsValid) {
  const TempDirectory directory;
  TestCertificateAuthority authority(directory.path());
  authority.issue("expired", "DNS:localhost", -60);
  const std::shared_ptr<SSL_CTX> next(SSL_CTX_new(TLS_server_method()), SSL_CTX_free);
  ASSERT_EQ(SSL_CTX_use_certificate_chain_file(next.get(), authority.certificate_file("expired").c_str()), 1);
  const Timestamp now = SystemClock().wall_time();
  const auto refused = check_renewed_certificate_dates(now + std::chrono::hours(1), next.get(), now);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error(), HasReason("new_certificate_expired"));
  EXPECT_TRUE(check_renewed_certificate_dates(now - std::chrono::hours(1), next.get(), now))
      << "the one in use has expired, too";
  EXPECT_TRUE(check_renewed_certificate_dates(now + std::chrono::hours(1), next.get(), now - std::chrono::minutes(10)));
  EXPECT_FALSE(check_renewed_certificate_dates(now + std::chrono::hours(1), next.get(), now - std::chrono::hours(2)))
      << "not valid yet";
}

TEST(Certificate, HasTheNamesOfItsHosts) {
  const TempDirectory directory;
  TestCertificateAuthority authority(directory.path());
  authority.issue("one", "DNS:config.example.com,DNS:*.nodes.example.com,IP:10.0.0.5,IP:fd00::5");
  const std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_server_method()), SSL_CTX_free);
  ASSERT_EQ(SSL_CTX_use_certificate_chain_file(context.get(), authority.certificate_file("one").c_str()), 1);
  const CertificateInfo facts = certificate_info(context.get()).value();
  EXPECT_EQ(facts.alt_names,
            (std::vector<std::string>{"config.example.com", "*.nodes.example.com", "10.0.0.5", "fd00::5"}));
  for (const char* host : {"Config.example.com", "a.nodes.example.com", "10.0.0.5", "fd00::5"})
    EXPECT_TRUE(facts.matches_host(host)) << host;
  for (const char* host : {"example.com", "nodes.example.com", "a.b.nodes.example.com", "10.0.0.50", ""})
    EXPECT_FALSE(facts.matches_host(host)) << host;
}

TEST(Certificate, IsNotReplacedByOneForAnotherHost) {
  const CertificateInfo in_use{.alt_names = {"app1", "config.example.com"}}, other{.alt_names = {"app2"}};
  EXPECT_FALSE(check_renewed_certificate_names(in_use, other, {"app1", "10.0.0.1"}));
  EXPECT_TRUE(check_renewed_certificate_names(in_use, {.alt_names = {"10.0.0.1"}}, {"app1", "10.0.0.1"}));
  EXPECT_TRUE(check_renewed_certificate_names(in_use, {.alt_names = {"config.example.com"}}, {"app1", "10.0.0.1"}))
      << "a name that clients use is kept";
  EXPECT_TRUE(check_renewed_certificate_names(other, in_use, {"app3"}))
      << "the current one is also for another name, so the check cannot decide";
}

}  // namespace
}  // namespace cc
