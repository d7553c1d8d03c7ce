#include "server/identity/password.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sodium.h>

#include "base/test_errors.h"

namespace cc::identity {
namespace {

TEST(Password, MatchesOnlyItsOwnHash) {
  const std::string hash = hash_password("correct horse").value();
  EXPECT_TRUE(verify_password(hash, "correct horse"));
  EXPECT_FALSE(verify_password(hash, "correct horsf"));
  EXPECT_FALSE(verify_password(hash, ""));
}

TEST(Password, IsHashedWithArgon2idAndAUniqueSalt) {
  const std::string first = hash_password("correct horse").value();
  EXPECT_TRUE(first.starts_with("$argon2id$v=19$m=19456,t=2,p=1$")) << first;
  EXPECT_NE(first, hash_password("correct horse").value());
  EXPECT_EQ(first.find("correct"), std::string::npos);
}

TEST(Password, RejectsInvalidHashes) {
  for (const std::string& bad : {std::string(), std::string("x"), std::string("$argon2id$"), std::string(4096, '$'),
                                 std::string("correct horse")}) {
    EXPECT_FALSE(verify_password(bad, "correct horse"));
  }
}

TEST(Password, TakesAsLongToCheckWithTheDummyHashWhichNeverMatches) {
  const std::string local_hash = hash_password("correct horse").value();
  const std::string dummy(kDummyPasswordHash);
  EXPECT_EQ(dummy.size(), local_hash.size());
  EXPECT_EQ(dummy.substr(0, dummy.rfind('$', dummy.rfind('$') - 1)),
            local_hash.substr(0, local_hash.rfind('$', local_hash.rfind('$') - 1)))
      << "another algorithm, or other limits";
  EXPECT_EQ(crypto_pwhash_str_needs_rehash(dummy.c_str(), 2, 19u << 20), 0) << "not to be parsed";
  EXPECT_FALSE(verify_password("", "correct horse"));
  EXPECT_FALSE(verify_password("", ""));
}

TEST(Password, NeedsEightBytesOfText) {
  EXPECT_TRUE(validate_password_strength("3k9Wq7xz"));
  EXPECT_TRUE(validate_password_strength("密码密码"));
  std::string max_length_password;
  while (max_length_password.size() < 256)
    max_length_password += std::to_string(max_length_password.size());
  EXPECT_TRUE(validate_password_strength(max_length_password.substr(0, 256)));
  for (const std::string& bad : {std::string("1234567"), std::string(257, 'x'), std::string("\xff\xfe 345678"),
                                 std::string("1234\0005678", 9)}) {
    const auto refused = validate_password_strength(bad);
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, Code::invalid_argument);
    EXPECT_EQ(refused.error().message.find(bad), std::string::npos);
  }
}

TEST(Password, RejectsCommonPasswords) {
  for (const char* common :
       {"password", "Password1", "P@ssw0rd", "12345678", "iloveyou", "qwertyuiop", "1q2w3e4r", "admin123", "changeme",
        "aaaaaaaa", "abcabcabc", "19900101", "config-center", "Nacos123"}) {
    const auto refused = validate_password_strength(common);
    ASSERT_FALSE(refused) << common;
    EXPECT_EQ(refused.error().code, Code::invalid_argument);
    EXPECT_THAT(refused.error(), HasReason("password_too_weak"));
  }
  EXPECT_FALSE(validate_password_strength("wangxiaoming1", "wangxiaoming"));
  EXPECT_TRUE(validate_password_strength("wangxiaoming1", "li"));
  EXPECT_TRUE(validate_password_strength("correct horse battery staple"));
}

}  // namespace
}  // namespace cc::identity
