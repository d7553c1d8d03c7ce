#include "server/identity/signed_request.h"

#include <gtest/gtest.h>

#include "server/identity/token.h"

namespace cc::identity {
namespace {

using namespace std::chrono_literals;

constexpr std::string_view kTimestamp = "1700000000000";
const Timestamp kSigned = Timestamp(1'700'000'000'000ms);

class SignedRequestTest : public testing::Test {
 protected:
  const AccessKey* signer(const std::string& signature, Timestamp now = kSigned,
                          std::string_view timestamp = kTimestamp) {
    return find_signing_key({.timestamp = timestamp, .signature = signature, .candidate_request_targets = targets},
                            keys, now);
  }

  GeneratedAccessKey generated = generate_access_key();
  AccessKey key{.id = generated.id, .secret_hash = generated.secret_hash, .token = generated.plaintext};
  std::vector<const AccessKey*> keys{&key};
  std::vector<std::string> targets{"/apollo/prod/configs/shop/default/application",
                                   "/configs/shop/default/application"};
};

TEST_F(SignedRequestTest, SignsLikeApollo) {
  EXPECT_EQ(sign_request_target("0123456789abcdef0123456789abcdef", kTimestamp,
                                "/apollo/prod/configs/shop/default/application?ip=10.0.0.1&label=a+b"),
            "m16OkoeJtu/jlxclOUVjojmPPHE=");
}

TEST_F(SignedRequestTest, AcceptsASignatureOfAnyOfTheTargets) {
  for (const std::string& target : targets)
    EXPECT_EQ(signer(sign_request_target(generated.plaintext, kTimestamp, target)), &key);
  EXPECT_EQ(signer(sign_request_target(generated.plaintext, kTimestamp, "/other")), nullptr);
  EXPECT_EQ(signer(sign_request_target("another key", kTimestamp, targets[0])), nullptr);
  EXPECT_EQ(signer(""), nullptr);
}

TEST_F(SignedRequestTest, ExpiresAfterAMinute) {
  const std::string signature = sign_request_target(generated.plaintext, kTimestamp, targets[0]);
  EXPECT_EQ(signer(signature, kSigned + 60s), &key);
  EXPECT_EQ(signer(signature, kSigned - 60s), &key);
  EXPECT_EQ(signer(signature, kSigned + 61s), nullptr);
  EXPECT_EQ(signer(signature, kSigned - 61s), nullptr);
  for (const std::string_view broken : {"", "x", "-1", "18446744073709551615"})
    EXPECT_EQ(signer(sign_request_target(generated.plaintext, broken, targets[0]), kSigned, broken), nullptr) << broken;
}

TEST_F(SignedRequestTest, RejectsAKeyThatCannotBeDecrypted) {
  key.token.clear();
  EXPECT_EQ(signer(sign_request_target("", kTimestamp, targets[0])), nullptr);
  EXPECT_EQ(signer(sign_request_target(generated.plaintext, kTimestamp, targets[0])), nullptr);
}

}  // namespace
}  // namespace cc::identity
