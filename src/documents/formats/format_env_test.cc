#include <tuple>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"
#include "documents/edit/copy_keys.h"
#include "documents/edit/set_value.h"
#include "documents/formats/env.h"
#include "documents/formats/format.h"
#include "documents/keys/flat_keys.h"

namespace cc {
namespace {

FlatKeyValues variables_in_env(std::string_view content) {
  EXPECT_TRUE(validate_syntax(ConfigFormat::env, content)) << content;
  const FlatDocuments documents = flatten_config(ConfigFormat::env, content).value();
  return documents.empty() ? FlatKeyValues() : documents.front().keys;
}

TEST(EnvFormat, ReadsWhatComposeAndDotenvHaveInCommon) {
  EXPECT_EQ(
      variables_in_env("# note\n\nexport A=1\r\n  b_c = two words # why\nURL=http://h/#top\nEMPTY=\nNONE= # none\n"
                       "export=1\nS='a\\n\n${B}'\nD=\"a\\n\\\"\\$\\d\" # why\nLAST=x"),
      (FlatKeyValues{{"A", "1"},
                     {"b_c", "two words"},
                     {"URL", "http://h/#top"},
                     {"EMPTY", ""},
                     {"NONE", ""},
                     {"export", "1"},
                     {"S", "a\\n\n${B}"},
                     {"D", "a\n\"$\\d"},
                     {"LAST", "x"}}));
  EXPECT_EQ(variables_in_env("A=1\nA=2\n"), (FlatKeyValues{{"A", "2"}}));
  EXPECT_THAT(variables_in_env("# only a comment"), testing::IsEmpty());
}

TEST(EnvFormat, RefusesWhatReadersWouldGuess) {
  for (const auto& [content, line, column] : {std::tuple("A=1\nNAME\n", 2, 5),
                                              {"a b=1", 1, 3},
                                              {"=1", 1, 1},
                                              {"A: 1", 1, 2},
                                              {"A=\"open\nB=1\n", 1, 3},
                                              {"A=\"ends\\", 1, 3},
                                              {"A='a'b", 1, 6},
                                              {"A='a'#b", 1, 6}}) {
    const Result<> checked = validate_syntax(ConfigFormat::env, content);
    ASSERT_FALSE(checked) << content;
    EXPECT_THAT(checked.error(), HasReason("syntax_error", {{"line", line}, {"column", column}})) << content;
  }
}

TEST(EnvFormat, WritesEachValueSoThatItIsReadBack) {
  for (const std::string value :
       {"", "plain", " blank ", "#", "a #b", "it's", "\"", "$HOME", "a\\", "a\r\nb", "`", "订单"}) {
    EXPECT_EQ(variables_in_env("A=" + format_env_value(value)), (FlatKeyValues{{"A", value}}));
    EXPECT_EQ(variables_in_env(set_config_value(ConfigFormat::env, "A= # why\nB=2", "A", value).value()),
              (FlatKeyValues{{"A", value}, {"B", "2"}}));
  }
}

TEST(EnvFormat, ChangesOnlyTheLineOfAKey) {
  const std::string content = "# note\nexport A=1 # why\nB='two\nlines'\nC=3";
  EXPECT_EQ(set_config_value(ConfigFormat::env, content, "A", "a b"),
            "# note\nexport A='a b' # why\nB='two\nlines'\nC=3");
  EXPECT_EQ(set_config_value(ConfigFormat::env, content, "D", "4", true), content + "\nD=4\n");
  EXPECT_EQ(remove_key(ConfigFormat::env, content, "B"), "# note\nexport A=1 # why\nC=3");
  EXPECT_FALSE(set_config_value(ConfigFormat::env, content, "D", "4"));
  EXPECT_FALSE(set_config_value(ConfigFormat::env, content, "D=1\nE", "4", true));
}

}  // namespace
}  // namespace cc
