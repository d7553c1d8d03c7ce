#include "server/identity/allowed_hosts.h"

#include <gtest/gtest.h>

namespace cc::identity {
namespace {

TEST(AllowedHosts, AllowAddressesAndInternalNames) {
  for (const char* host :
       {"127.0.0.1:8848", "10.0.0.5", "[::1]:8848", "[fd00::5]", "localhost:8848", "app1", "", "console.localhost",
        "config.default.svc:8848", "config.default.svc.cluster.local", "node-a.company.internal:8848"})
    EXPECT_TRUE(is_allowed_host(host, {})) << host;
  for (const char* host : {"attacker.example", "attacker.example:8848", "attacker.example.",
                           "10.0.0.5.attacker.example", "localhost.attacker.example", "10.0.0", "a.b:c:d"})
    EXPECT_FALSE(is_allowed_host(host, {})) << host;
}

TEST(AllowedHosts, AllowConfiguredNames) {
  const auto names = parse_allowed_hosts("config.example.com, .example.org").value();
  EXPECT_TRUE(is_allowed_host("config.example.com:443", names));
  EXPECT_TRUE(is_allowed_host("Config.Example.com.", names));
  EXPECT_TRUE(is_allowed_host("a.b.example.org", names));
  EXPECT_FALSE(is_allowed_host("example.org", names));
  EXPECT_FALSE(is_allowed_host("other.example.com", names));
  EXPECT_FALSE(is_allowed_host("notexample.org", names));
  EXPECT_TRUE(is_allowed_host("whatever.example", parse_allowed_hosts("*").value()));
  EXPECT_TRUE(parse_allowed_hosts("").value().empty());
  for (const char* bad :
       {"config.example.com,", "https://config.example.com", "config.example.com:8848", "*.example.com"})
    EXPECT_FALSE(parse_allowed_hosts(bad)) << bad;
}

}  // namespace
}  // namespace cc::identity
