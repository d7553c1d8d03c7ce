#include "server/node/settings/issuers.h"

#include <gtest/gtest.h>

#include "base/crypto/crypto.h"
#include "server/node/settings/errors.h"

namespace cc::node {
namespace {

TEST(Issuers, AreNamesOrMappings) {
  const auto issuers =
      parse_issuers("github, {name: b, issuer: kubernetes}, {name: c, issuer: x, jwks_file: k}").value();
  ASSERT_EQ(issuers.size(), 3u);
  EXPECT_EQ(issuers[0].url, "https://token.actions.githubusercontent.com");
  EXPECT_TRUE(issuers[1].is_local_kubernetes);
  EXPECT_EQ(issuers[2].jwks_file, "k");
  EXPECT_EQ(parse_issuers("[gitlab]").value().at(0).url, "https://gitlab.com");
  EXPECT_TRUE(parse_issuers("").value().empty());
}

TEST(Issuers, RefuseWhatIsUnclearOrUnsafe) {
  for (const char* text :
       {"githup", "github, github", "[github", "[[github]]", "{name: a}", "{name: ../a, issuer: github}",
        "{name: a, issuer: github, jwks: x}", "{name: a, issuer: 'http://ci.example.com'}",
        "{name: a, issuer: 'http://127.0.0.1.example.com'}", "{name: a, issuer: github, jwks_url: 'http://10.0.0.1'}",
        "{name: a, issuer: github, token_file: t}", "{name: a, issuer: kubernetes, jwks_file: k}"})
    EXPECT_FALSE(parse_issuers(text)) << text;
}

TEST(Issuers, OfTheOwnClusterComeFromTheTokenOfThePod) {
  const TempDirectory account;
  IssuerSettings issuer;
  EXPECT_TRUE(configure_in_cluster_issuer(issuer, account.path(), "10.96.0.1:443").error().is<errors::NotInAPod>());
  ASSERT_TRUE(write_file(account.path() / "token", "e30." + to_base64url(R"({"iss":"https://eks.example"})") + ".x\n"));
  ASSERT_TRUE(configure_in_cluster_issuer(issuer, account.path(), "10.96.0.1:443"));
  EXPECT_EQ(issuer.url, "https://eks.example");
  EXPECT_EQ(issuer.jwks_url, "https://10.96.0.1:443/openid/v1/jwks");
}

}  // namespace
}  // namespace cc::node
