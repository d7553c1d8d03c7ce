#include "agent/secret_redactor.h"

#include <string>
#include <string_view>

#include <gtest/gtest.h>

namespace cc::agent {
namespace {

std::string redact_one(std::string_view secret, std::string_view text) {
  SecretRedactor redactor;
  redactor.add(secret);
  return redactor.redact(text);
}

TEST(SecretRedactor, RemovesFragmentsOfFourCharacters) {
  EXPECT_EQ(redact_one("Correct4Horse", "Correct4Horse, CT4H, t4H"), "***, ***, t4H");
  EXPECT_EQ(redact_one("一二三四五", "二三四五 二三四"), "*** 二三四");
}

TEST(SecretRedactor, RemovesEscapedForms) {
  EXPECT_EQ(redact_one("a/\"é 😀", R"(<a\/\"\u00e9 \ud83d\ude00> <a%2F%22%c3%a9+%F0%9F%98%80>)"), "<***> <***>");
  EXPECT_EQ(redact_one("a\nb\\c", R"(<a\x0Ab\c> <a\\nb\\\\c> <a&#10;b\c>)"), "<***> <***> <***>");
}

TEST(SecretRedactor, RemovesAShortSecretUnlessItIsPartOfAWord) {
  EXPECT_EQ(redact_one("12", "pin12 is 12, not 123"), "pin*** is ***, not 123");
  EXPECT_EQ(redact_one("", "text"), "text");
}

}  // namespace
}  // namespace cc::agent
