#include "server/identity/workload_rules.h"

#include <boost/json/serialize.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/identity/errors.h"

namespace cc::identity {
namespace {

using RuleClaims = decltype(WorkloadRule::claims);
using testing::HasSubstr;

std::string_view reason_against(RuleClaims claims) {
  const Result<> checked = check_workload_rule({.issuer = "github", .claims = std::move(claims)});
  return checked ? "accepted" : checked.error().reason;
}

AccessKey key_with_rule(RuleClaims claims, int created = 0) {
  return {.secret_hash = boost::json::serialize(stored_form({.issuer = "github", .claims = std::move(claims)})),
          .created = Wall(std::chrono::seconds(created))};
}

Result<std::size_t> key_for(const std::vector<AccessKey>& keys, WorkloadClaims claims, std::string issuer = "github") {
  return WorkloadRules(keys).find_key({.issuer = std::move(issuer), .claims = std::move(claims)},
                                      [&](std::size_t key) { return !keys[key].revoked; });
}

TEST(WorkloadRules, MustNameTheOwner) {
  EXPECT_EQ(reason_against({}), errors::WorkloadRuleWithoutOwner::kReason);
  for (const char* claim : {"ref", "aud", "iss", "job_workflow_ref", "kubernetes.io/serviceaccount/name"})
    EXPECT_EQ(reason_against({{claim, {"x"}}}), errors::WorkloadRuleWithoutOwner::kReason) << claim;
  EXPECT_EQ(reason_against({{"repository", {}}}), errors::WorkloadRuleClaimInvalid::kReason);
  EXPECT_EQ(reason_against({{"repository", {""}}}), errors::WorkloadRuleClaimInvalid::kReason);
  EXPECT_EQ(reason_against({{"repository", {"acme/*", "other/shop"}}}), "accepted");
}

TEST(WorkloadRules, HaveNoPatternsThatReachOtherOwners) {
  for (const char* value : {"*", "/*", "acme*", "*/shop", "acme/shop*", "*/*", "repo:*", "repo:/*", "spiffe://*"})
    EXPECT_EQ(reason_against({{"sub", {value}}}), errors::WorkloadRulePatternInvalid::kReason) << value;
  const std::vector keys{key_with_rule({{"repository", {"acme/*"}}})};
  for (const char* value : {"acme/shop", "acme/group/shop"})
    EXPECT_TRUE(key_for(keys, {{"repository", value}})) << value;
  for (const char* value : {"acme", "acme-evil/shop", "evil/acme/shop", "Acme/shop", "*", ""})
    EXPECT_FALSE(key_for(keys, {{"repository", value}})) << value;
  EXPECT_FALSE(key_for(keys, {{"repository", "acme/shop"}}, "gitlab"));
}

TEST(WorkloadRules, NeedOneValueOfEachClaim) {
  const std::vector keys{key_with_rule({{"sub", {"a", "b"}}, {"groups", {"ops"}}})};
  EXPECT_TRUE(key_for(keys, {{"sub", "b"}, {"groups", "dev"}, {"groups", "ops"}}));
  EXPECT_THAT(key_for(keys, {{"sub", "a"}, {"groups", "dev"}}).error().message, HasSubstr("claim groups is \"dev\""));
  EXPECT_THAT(key_for(keys, {{"sub", "a"}}).error().message, HasSubstr("no groups"));
  EXPECT_EQ(key_for(keys, {{"sub", "c"}}).error().message, key_for({}, {{"sub", "c"}}).error().message);
}

TEST(WorkloadRules, ChooseADelegatedKeyLast) {
  std::vector keys{key_with_rule({{"repository", {"acme/*"}}}, 1), key_with_rule({{"repository", {"acme/shop"}}}, 2)};
  keys[0].delegated = true;
  EXPECT_EQ(key_for(keys, {{"repository", "acme/shop"}}).value(), 1u);
  EXPECT_EQ(key_for(keys, {{"repository", "acme/cart"}}).value(), 0u);
}

TEST(WorkloadRules, ChooseTheOldestUsableKey) {
  std::vector keys{key_with_rule({{"repository", {"acme/shop"}}}, 2), key_with_rule({{"repository", {"acme/*"}}}, 1)};
  const WorkloadClaims claims{{"repository", "acme/shop"}};
  EXPECT_EQ(key_for(keys, claims).value(), 1u);
  keys[1].revoked = true;
  EXPECT_EQ(key_for(keys, claims).value(), 0u);
  keys[0].revoked = true;
  EXPECT_THAT(key_for(keys, claims).error().message, HasSubstr("revoked"));
}

}  // namespace
}  // namespace cc::identity
