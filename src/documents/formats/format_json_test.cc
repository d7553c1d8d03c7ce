#include <gtest/gtest.h>

#include "documents/formats/errors.h"
#include "documents/formats/format_test.h"

namespace cc {
namespace {

std::string json(std::string_view content) {
  return syntax_check_message(ConfigFormat::json, content);
}

TEST(CheckJson, AcceptsEveryKindOfValueAtTheTopLevel) {
  for (const std::string_view content : {"null", "true", "-1.5e3", "\"中\"", "{}", "[]", " [1, {\"a\": [null]}] \n"}) {
    EXPECT_EQ(json(content), "accepted") << content;
  }
}

TEST(CheckJson, AcceptsNumbersOfAnySize) {
  EXPECT_EQ(json("[123456789012345678901234567890, 1e400, 0.1e-400]"), "accepted");
}

TEST(CheckJson, RejectsADuplicateKeyInOneObject) {
  EXPECT_EQ(json("{\"a\": 1, \"b\": 2, \"a\": 3}"),
            syntax_error_message(1, 18, errors::SyntaxDuplicateKey{.key = "a", .first_line = 1}));
  EXPECT_EQ(json("{\"x\": [\"a\", {\"a\": 1,\n\"a\" : 2}]}"),
            syntax_error_message(2, 1, errors::SyntaxDuplicateKey{.key = "a", .first_line = 1}));
}

TEST(CheckJson, ComparesUnescapedKeys) {
  EXPECT_EQ(json("{\"a\\\"\": 1,\n \"\\u0061\\u0022\": 2}"),
            syntax_error_message(2, 2, errors::SyntaxDuplicateKey{.key = "a\"", .first_line = 1}));
}

TEST(CheckJson, AcceptsTheSameKeyInDifferentObjects) {
  EXPECT_EQ(json("{\"a\": {\"a\": {\"a\": 1}}, \"b\": [{\"a\": 1}, {\"a\": 1}]}"), "accepted");
  EXPECT_EQ(json("{\"a\": 1, \"A\": 2, \"\": 3}"), "accepted");
}

TEST(CheckJson, NamesThePlaceOfABrokenComment) {
  for (const std::string_view text : {"/n {}", "/* {}", "/"})
    EXPECT_EQ(json(text), syntax_error_message(1, 1, errors::JsonUnexpectedCharacter{.found = "/"}));
  EXPECT_EQ(json("{\"a\": /x}"), syntax_error_message(1, 7, errors::JsonUnexpectedCharacter{.found = "/"}));
}

TEST(CheckJson, AcceptsAnyNumberOfCommentsBeforeAValue) {
  std::string text = "{\"a\":";
  for (int i = 0; i < 200'000; ++i)
    text += "/**/";
  EXPECT_EQ(json(text + "1}"), json("{}"));
}

TEST(CheckJson, AcceptsCommentsAndTrailingCommas) {
  const std::string_view content = "// \"x\"\n{/*/ ] */\"a\"/**/: [1/* 2 */, true// 3\n,], \"b\": \"//\",} // end";
  const Document document = parse_document(ConfigFormat::json, content).value();
  EXPECT_EQ(document.slice(document.root()["a"].children[0].value->range), "1");
  EXPECT_EQ(document.slice(document.root()["a"].children[1].value->range), "true");
  EXPECT_EQ(document.root()["b"].text, "//");
  for (const char* const invalid : {"// alone", "{ // open\n", "{} /* open", "[1,,]"})
    EXPECT_FALSE(validate_syntax(ConfigFormat::json, invalid)) << invalid;
  EXPECT_EQ(json("# why\n{}"), syntax_error_message(1, 1, errors::JsonComment{}));
}

TEST(CheckJson, RejectsOtherDialects) {
  EXPECT_EQ(json("{'a': 1}"), syntax_error_message(1, 2, errors::JsonSingleQuotes{}));
  EXPECT_EQ(json("{a: 1}"), "line 1, column 2: syntax error at \"a\"");
  EXPECT_EQ(json("[01]"), "line 1, column 3: syntax error at \"1\"");
  EXPECT_EQ(json("[NaN]"), "line 1, column 2: syntax error at \"N\"");
  EXPECT_EQ(json("[+1]"), "line 1, column 2: syntax error at \"+\"");
}

TEST(CheckJson, RejectsTextAfterTheDocument) {
  EXPECT_EQ(json("{}\n {}"), syntax_error_message(2, 2, errors::JsonTextAfterEnd{}));
}

TEST(CheckJson, RejectsATruncatedDocument) {
  EXPECT_EQ(json("{\"a\": [1,\n 2"), syntax_error_message(2, 3, errors::JsonIncomplete{}));
  EXPECT_EQ(json("\"a"), syntax_error_message(1, 3, errors::JsonIncomplete{}));
}

TEST(CheckJson, RejectsInvalidStrings) {
  EXPECT_EQ(json("[\"a\nb\"]"), "line 1, column 4: syntax error at \"\\x0A\"");
  EXPECT_EQ(json("[\"\\x\"]"), "line 1, column 4: syntax error at \"x\"");
  EXPECT_EQ(json("[\"\\ud800\"]"), "line 1, column 9: syntax error at \"\\\"\"");
}

TEST(CheckJson, AcceptsUpTo100Levels) {
  EXPECT_EQ(json(repeat("[", 100) + repeat("]", 100)), "accepted");
  EXPECT_EQ(json(repeat("[", 101) + repeat("]", 101)),
            syntax_error_message(1, 101, errors::SyntaxTooDeep{.limit = 100}));
  EXPECT_EQ(json(repeat("{\"a\":", 100) + "1" + repeat("}", 100)), "accepted");
  EXPECT_EQ(json(repeat("{\"a\":", 101)), syntax_error_message(1, 501, errors::SyntaxTooDeep{.limit = 100}));
}

TEST(BlankText, HasNoContentForAnApplication) {
  for (const char* blank : {"", "\n", " \t\r\n", "\xEF\xBB\xBF\n"})
    EXPECT_TRUE(is_blank_text(blank));
  EXPECT_FALSE(is_blank_text("# a comment\n"));
}

}  // namespace
}  // namespace cc
