#include <tuple>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"
#include "documents/formats/env.h"
#include "documents/formats/format.h"
#include "documents/keys/flat_keys.h"

namespace cc {
namespace {

FlatKeyValues variables_in_env(std::string_view content) {
  EXPECT_TRUE(validate_syntax(ConfigFormat::env, content)) << content;
  const FlatDocuments documents = flatten_config(ConfigFormat::env, content).value();
  return documents.empty() ? FlatKeyValues() : FlatKeyValues(KeyReader().read(documents.front()));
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
                                              {"A:1", 1, 2},
                                              {"A=\"open\nB=1\n", 1, 3},
                                              {"A=\"ends\\", 1, 3},
                                              {"A='a'b", 1, 6}}) {
    const Result<> checked = validate_syntax(ConfigFormat::env, content);
    ASSERT_FALSE(checked) << content;
    EXPECT_THAT(checked.error(), HasReason("syntax_error", {{"line", line}, {"column", column}})) << content;
  }
}

// Docker Compose 5.5, python-dotenv 1.2, godotenv 1.5 and dotenv-expand were run on each line.
TEST(EnvFormat, ReplacesReferencesToEarlierNames) {
  for (const auto& [line, value] : {std::pair("X=${A}/b", "1/b"),
                                    {"X=$A/b", "1/b"},
                                    {"X=\"${A}$A\"", "11"},
                                    {"X='${A}'", "${A}"},
                                    {"X=\"\\${A}\"", "${A}"},
                                    {"X=\\${A}", "${A}"},
                                    {"X=${U}x", "${U}x"},
                                    {"X=${U:-d}", "d"},
                                    {"X=${E:-d}", "d"},
                                    {"X=${E-d}", ""},
                                    {"X=${U:-${A}}", "1"},
                                    {"X=${A:+y}", "y"},
                                    {"X=${L}\nL=1", "${L}"},
                                    {"X=1\nX=${X}2", "12"},
                                    {"X=pa$word$$", "pa$word$$"},
                                    {"X=${U:d}${a.b}${A", "${U:d}${a.b}${A"},
                                    {"X: v", "v"},
                                    {"X='a\\'b'", "a'b"},
                                    {"X=\"a\"#b", "a"},
                                    {"X=\"a\r\nb\"", "a\nb"}})
    EXPECT_EQ(variables_in_env(std::string("A=1\nE=\n") + line).at(2), (FlatKeyValue{"X", value})) << line;
}

TEST(EnvFormat, RefersToEarlierFilesAndThenToTheEnvironment) {
  const FlatDocuments base = flatten_config(ConfigFormat::env, "HOST=db").value(),
                      overlay = flatten_config(ConfigFormat::env, "URL=${HOST}${HOME}").value();
  KeyReader reader(Spelling::written, [](const std::string& name) { return "/" + name; });
  reader.read(base.at(0));
  EXPECT_EQ(reader.read(overlay.at(0)), (FlatKeyValues{{"URL", "db/HOME"}}));
}

TEST(EnvFormat, LimitsWhatReferencesProduce) {
  std::string content = "A=0123456789\n";
  for (int i = 0; i < 40; ++i)
    content += "A=$A$A\n";
  EXPECT_THAT(validate_syntax(ConfigFormat::env, content).error().message, testing::HasSubstr("references expand"));
}

}  // namespace
}  // namespace cc
