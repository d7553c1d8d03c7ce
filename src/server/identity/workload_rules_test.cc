#include "server/identity/workload_rules.h"

#include <boost/json/serialize.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"
#include "server/identity/errors.h"

namespace cc::identity {
namespace {

using RuleClaims = decltype(WorkloadIdentityRule::claims);
using testing::ElementsAre;
using testing::HasSubstr;

std::string_view reason_against(RuleClaims claims) {
  const Result<> checked = validate_workload_rule({.issuer = "github", .claims = std::move(claims)});
  return checked ? "accepted" : checked.error().reason;
}

AccessKey key_with_rule(RuleClaims claims, int created = 0) {
  return {
      .secret_hash = boost::json::serialize(encode_workload_rule({.issuer = "github", .claims = std::move(claims)})),
      .created_at = Timestamp(std::chrono::seconds(created))};
}

std::vector<const AccessKey*> pointers_to(const std::vector<AccessKey>& keys) {
  std::vector<const AccessKey*> all;
  for (const AccessKey& key : keys)
    all.push_back(&key);
  return all;
}

Result<std::vector<std::size_t>> keys_for(const std::vector<AccessKey>& keys, WorkloadClaims claims,
                                          std::string issuer = "github", std::string owner_claim = "") {
  return WorkloadRules(pointers_to(keys))
      .find_matching_access_keys(
          {.issuer = std::move(issuer), .claims = std::move(claims), .owner_claim = std::move(owner_claim)},
          [&](std::size_t key) { return !keys[key].revoked; });
}

TEST(WorkloadRules, FollowTheKeysWhenTheyReuseParsedRules) {
  std::vector<AccessKey> keys{key_with_rule({{"repository", {"acme/shop"}}})};
  keys[0].id = "ck_shop";
  auto before = std::make_unique<WorkloadRules>(pointers_to(keys));
  keys.insert(keys.begin(), key_with_rule({{"repository", {"acme/bill"}}}));
  const WorkloadRules after(pointers_to(keys), before.get());
  before.reset();
  const auto found = after.find_matching_access_keys({.issuer = "github", .claims = {{"repository", "acme/shop"}}},
                                                     [](std::size_t) { return true; });
  EXPECT_EQ(found.value(), std::vector<std::size_t>{1});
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
    EXPECT_TRUE(keys_for(keys, {{"repository", value}})) << value;
  for (const char* value : {"acme", "acme-evil/shop", "evil/acme/shop", "Acme/shop", "*", ""})
    EXPECT_FALSE(keys_for(keys, {{"repository", value}})) << value;
  EXPECT_FALSE(keys_for(keys, {{"repository", "acme/shop"}}, "gitlab"));
}

TEST(WorkloadRules, NeedOneValueOfEachClaim) {
  const std::vector keys{key_with_rule({{"sub", {"a", "b"}}, {"groups", {"ops"}}})};
  EXPECT_TRUE(keys_for(keys, {{"sub", "b"}, {"groups", "dev"}, {"groups", "ops"}}));
  EXPECT_THAT(keys_for(keys, {{"sub", "a"}, {"groups", "dev"}}).error(),
              HasReason("workload_claim_differs", {{"claim", "groups"}, {"value", "dev"}}));
  EXPECT_THAT(keys_for(keys, {{"sub", "a"}}).error().message, HasSubstr("no groups"));
  EXPECT_EQ(keys_for(keys, {{"sub", "c"}}).error().message, keys_for({}, {{"sub", "c"}}).error().message);
}

TEST(WorkloadRules, HaveAnyPatternInOtherClaims) {
  const RuleClaims rule{{"repository_owner", {"acme"}}, {"repository", {"acme/shop-*"}}, {"ref", {"v*v", "*-rc"}}};
  EXPECT_EQ(reason_against(rule), "accepted");
  EXPECT_EQ(reason_against({{"sub", {"a"}}, {"ref", {"*v*"}}}), errors::WorkloadRulePatternInvalid::kReason);
  const auto accepts = [&](const char* owner, const char* ref) {
    return keys_for({key_with_rule(rule)}, {{"repository_owner", owner}, {"repository", "acme/shop-1"}, {"ref", ref}})
        .has_value();
  };
  for (const char* ref : {"vv", "v1v", "2-rc"})
    EXPECT_TRUE(accepts("acme", ref)) << ref;
  for (const char* ref : {"v", "v1", "2-rc1", ""})
    EXPECT_FALSE(accepts("acme", ref)) << ref;
  EXPECT_FALSE(accepts("evil", "vv"));
}

TEST(WorkloadRules, AcceptNothingByAnOwnerClaimThatTheIssuerNoLongerHas) {
  const std::vector keys{key_with_rule({{"workspace", {"acme"}}, {"branch", {"main"}}})};
  const WorkloadClaims claims{{"workspace", "acme"}, {"branch", "main"}};
  EXPECT_TRUE(keys_for(keys, claims, "github", "workspace"));
  EXPECT_FALSE(keys_for(keys, claims));
}

TEST(WorkloadRules, FindAllUsableKeysTheOldestFirstAndDelegatedOnesLast) {
  std::vector keys{key_with_rule({{"repository", {"acme/shop", "acme/*"}}}, 2),
                   key_with_rule({{"repository", {"acme/*"}}}, 1)};
  const WorkloadClaims claims{{"repository", "acme/shop"}};
  EXPECT_THAT(keys_for(keys, claims).value(), ElementsAre(1u, 0u));
  keys[1].delegated = true;
  EXPECT_THAT(keys_for(keys, claims).value(), ElementsAre(0u, 1u));
  keys[1].revoked = true;
  EXPECT_THAT(keys_for(keys, claims).value(), ElementsAre(0u));
  keys[0].revoked = true;
  EXPECT_THAT(keys_for(keys, claims).error(), HasReason("workload_key_unusable"));
}

}  // namespace
}  // namespace cc::identity
