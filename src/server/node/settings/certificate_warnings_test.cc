#include "server/node/settings/certificate_warnings.h"

#include <gmock/gmock.h>

#include "base/test_errors.h"
#include "server/node/settings/settings.h"

namespace cc::node {
namespace {

using testing::HasSubstr;
using namespace std::chrono_literals;

ConfiguredCertificate certificate_for(std::vector<std::string> names, Timestamp now) {
  return {.setting_name = "server.tls.certificate_file",
          .file = "/etc/server.pem",
          .info = {.not_before = now - 1h, .not_after = now + 24h * 90, .alt_names = std::move(names)}};
}

std::string english_warning(const std::optional<LocalizedMessage>& warning) {
  return warning ? format_message(*warning, MessageLanguage::english) : "";
}

TEST(Certificates, ReportInvalidAndExpiringCertificates) {
  const Timestamp now = SystemClock().wall_time();
  ConfiguredCertificate certificate = certificate_for({"app1"}, now);
  EXPECT_EQ(english_warning(certificate_expiry_warning(certificate, now)), "");
  EXPECT_THAT(english_warning(certificate_expiry_warning(certificate, now + 24h * 80)),
              HasReason("warning_certificate_expires"));
  EXPECT_THAT(english_warning(certificate_expiry_warning(certificate, now + 24h * 91)),
              HasReason("warning_certificate_expired"));
  EXPECT_THAT(english_warning(certificate_expiry_warning(certificate, now - 2h)), HasSubstr("clock"));
}

TEST(Certificates, ReportCertificatesForAnotherHost) {
  const Timestamp now = SystemClock().wall_time();
  Settings settings{};
  settings.server.host = "127.0.0.1";
  for (const char* own : {"127.0.0.1", "localhost"})
    EXPECT_EQ(
        english_warning(certificate_hostname_warning(settings, {certificate_for({"elsewhere.invalid", own}, now)})), "")
        << own;
  EXPECT_THAT(english_warning(certificate_hostname_warning(settings, {certificate_for({"elsewhere.invalid"}, now)})),
              HasSubstr("/etc/server.pem is for elsewhere.invalid"));
  EXPECT_THAT(english_warning(certificate_hostname_warning(settings, {certificate_for({}, now)})),
              HasReason("warning_certificate_no_name"));
  EXPECT_EQ(english_warning(certificate_hostname_warning(settings, {})), "") << "plain HTTP";
}

}  // namespace
}  // namespace cc::node
