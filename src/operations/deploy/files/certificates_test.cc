#include "operations/deploy/files/certificates.h"

#include <sys/stat.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "operations/deploy/test_util.h"

namespace cc::deploy {
namespace {

using std::chrono::days;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

constexpr Timestamp kFirstDay = std::chrono::sys_days(std::chrono::year(2026) / 12 / 23);

struct InstallationCertificates : testing::Test {
  Certificates keep(Timestamp now = kFirstDay) {
    return ensure_certificates(directory.path() / "tls", topology, {}, now).value();
  }
  static std::vector<std::string> names_in(const CertificateAndKey& pair) {
    return parse_certificate(pair.certificate_pem)->alt_names;
  }

  TempDirectory directory;
  Topology topology = make_full_topology();
};

TEST_F(InstallationCertificates, AreCreatedOnceAndReadableOnlyByTheOperator) {
  const Certificates first = keep(), again = keep(kFirstDay + days(30));
  EXPECT_EQ(first.ca_certificate, again.ca_certificate);
  EXPECT_EQ(first.by_host.at("app1").key_pem, again.by_host.at("app1").key_pem);
  EXPECT_EQ(first.by_host.size(), topology.hosts.size());
  for (const auto& entry : std::filesystem::recursive_directory_iterator(directory.path() / "tls")) {
    struct stat status{};
    ASSERT_EQ(::stat(entry.path().c_str(), &status), 0);
    EXPECT_EQ(status.st_mode & 0077, 0u) << entry.path();
  }
}

TEST_F(InstallationCertificates, NameHostsAndForClientsTheInstallation) {
  topology.security.tls.names = {"config.example.org"};
  const Certificates all = keep();
  EXPECT_THAT(names_in(all.by_host.at("app1")), ElementsAre("app1", "10.0.0.21", "localhost", "127.0.0.1", "::1"));
  EXPECT_THAT(names_in(all.by_host.at("lb2")),
              ElementsAre("lb2", "10.0.0.12", "10.0.0.10", "config.example.org", "localhost", "127.0.0.1", "::1"));
  topology.load_balancer.reset();
  EXPECT_THAT(names_in(keep().by_host.at("app1")), Contains("config.example.org")) << "clients go to nodes now";
}

TEST_F(InstallationCertificates, AreRenewedWithAThirdOfTheirTimeLeft) {
  const Certificates first = keep();
  EXPECT_EQ(keep(kFirstDay + days(250)).by_host.at("app1").certificate_pem, first.by_host.at("app1").certificate_pem);
  const Certificates renewed = keep(kFirstDay + days(270));
  EXPECT_NE(renewed.by_host.at("app1").certificate_pem, first.by_host.at("app1").certificate_pem);
  EXPECT_EQ(renewed.ca_certificate, first.ca_certificate) << "clients need not be told of anything";
  EXPECT_TRUE(is_signed_by(renewed.by_host.at("app1"), first.ca_certificate));
}

TEST_F(InstallationCertificates, RemainValidWhenTheAuthorityIsRenewedWithItsKey) {
  const Certificates first = keep(), later = keep(kFirstDay + days(3000));
  EXPECT_NE(later.ca_certificate, first.ca_certificate);
  EXPECT_TRUE(is_signed_by(later.by_host.at("app1"), first.ca_certificate)) << "clients that have the old one go on";
}

TEST_F(InstallationCertificates, CanBeIssuedByAnAuthorityOfTheOperator) {
  const CertificateAndKey own = make_certificate_authority("Example Inc", kFirstDay, days(100)).value();
  const Path tls = directory.path() / "tls";
  ASSERT_TRUE(make_directories(tls, 0700));
  ASSERT_TRUE(write_file(tls / "ca.pem", own.certificate_pem));
  EXPECT_THAT(ensure_certificates(tls, topology, {}, kFirstDay).error().message, HasSubstr("ca.key"));
  ASSERT_TRUE(write_file(tls / "ca.key", own.key_pem));
  EXPECT_TRUE(is_signed_by(keep().by_host.at("db1"), own.certificate_pem));
  ASSERT_TRUE(std::filesystem::remove(tls / "ca.key"));
  EXPECT_TRUE(is_signed_by(keep().by_host.at("db1"), own.certificate_pem)) << "nothing must be signed";
}

TEST_F(InstallationCertificates, KeepKeysOutOfErrors) {
  ASSERT_TRUE(keep().user_provided_by_path.empty());
  const Path tls = directory.path() / "tls";
  const std::string key = read_file(tls / "ca.key").value();
  ASSERT_TRUE(std::filesystem::remove(tls / "ca.pem"));
  const auto refused = ensure_certificates(tls, topology, {}, kFirstDay);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message, Not(HasSubstr(key.substr(30, 20))));
}

TEST_F(InstallationCertificates, AreNotCreatedWithoutTls) {
  topology.security.tls.enabled = false;
  EXPECT_TRUE(keep().by_host.empty());
  EXPECT_FALSE(std::filesystem::exists(directory.path() / "tls"));
}

}  // namespace
}  // namespace cc::deploy
