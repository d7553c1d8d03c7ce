#include "documents/formats/format_test.h"

#include <array>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <gtest/gtest.h>

#include "base/error_matchers.h"
#include "documents/formats/errors.h"

namespace cc {
namespace {

constexpr std::array kAll{Format::properties, Format::yaml, Format::json, Format::toml,
                          Format::env,        Format::xml,  Format::text};

// A minimal valid document of each format.
std::string sample(Format format) {
  switch (format) {
    case Format::properties:
      return "name=值\r\nport=1\r\n";
    case Format::yaml:
      return "name: 值\r\nport: 1\r\n";
    case Format::json:
      return "{\"name\": \"值\",\r\n\"port\": 1}\r\n";
    case Format::toml:
      return "name = \"值\"\r\nport = 1\r\n";
    case Format::xml:
      return "<config name=\"值\">\r\n<port>1</port></config>\r\n";
    case Format::env:
      return "name=值\r\nport=1\r\n";
    case Format::text:
      break;
  }
  return "值\r\n";
}

TEST(CheckFormat, AcceptsChineseTextAndCrLfInEveryFormat) {
  for (const Format format : kAll)
    EXPECT_EQ(format_check_result(format, sample(format)), "accepted") << to_string(format);
}

TEST(CheckFormat, AcceptsContentWithAndWithoutAFinalNewline) {
  for (const Format format : kAll) {
    std::string content = sample(format);
    content.resize(content.size() - 2);
    EXPECT_EQ(format_check_result(format, content), "accepted") << to_string(format);
  }
}

TEST(CheckFormat, SkipsAByteOrderMarkAtTheStart) {
  for (const Format format : kAll) {
    EXPECT_EQ(format_check_result(format, "\xEF\xBB\xBF" + sample(format)), "accepted") << to_string(format);
  }
}

TEST(CheckFormat, DoesNotCountTheByteOrderMarkAsAColumn) {
  EXPECT_EQ(format_check_result(Format::json, "\xEF\xBB\xBF!"), "line 1, column 1: syntax error at \"!\"");
}

TEST(CheckFormat, RejectsInvalidUtf8InEveryFormatWithTheOffset) {
  for (const Format format : kAll) {
    EXPECT_EQ(format_check_result(format, "a\n中\xC4\xE3"),
              syntax_error_message(2, 2, errors::SyntaxNotUtf8{.byte = "C4", .offset = 5}))
        << to_string(format);
  }
  EXPECT_EQ(format_check_result(Format::text, "\xEF\xBB\xBF\xFF"),
            syntax_error_message(1, 1, errors::SyntaxNotUtf8{.byte = "FF", .offset = 3}));
}

TEST(CheckFormat, AcceptsEmptyContentExceptInJsonAndXml) {
  for (const std::string_view empty : {"", "\xEF\xBB\xBF", " \n\n"}) {
    for (const Format format : {Format::properties, Format::yaml, Format::toml, Format::text}) {
      EXPECT_EQ(format_check_result(format, empty), "accepted") << to_string(format);
    }
  }
  EXPECT_EQ(format_check_result(Format::json, ""), syntax_error_message(1, 1, errors::JsonEmpty{}));
  EXPECT_EQ(format_check_result(Format::json, " \n"), syntax_error_message(2, 1, errors::JsonEmpty{}));
  EXPECT_EQ(format_check_result(Format::xml, ""), "line 1, column 1: no root element");
  EXPECT_EQ(format_check_result(Format::xml, " \n"), "line 2, column 1: no root element");
}

TEST(CheckFormat, AcceptsAnyUtf8AsText) {
  EXPECT_EQ(format_check_result(Format::text, std::string_view("{[<a>\0\x01\x7F \t\r", 11)), "accepted");
}

TEST(CheckFormat, ReturnsLineColumnAndReason) {
  const Result<> result = validate_syntax(Format::json, "{\n \"a\": 1,\n  \"a\": 2}");
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error().code, Code::invalid_argument);
  EXPECT_EQ(result.error().message,
            syntax_error_message(3, 3, errors::SyntaxDuplicateKey{.key = "a", .first_line = 2}));
  EXPECT_EQ(boost::json::parse(result.error().details_json),
            (boost::json::value{{"line", 3},
                                {"column", 3},
                                {"reason", english_message(errors::SyntaxDuplicateKey{.key = "a", .first_line = 2})}}));
}

TEST(CheckFormat, TranslatesPositionAndProblem) {
  const Result<> result = validate_syntax(Format::yaml, "a: 1\na: 2\n");
  ASSERT_FALSE(result);
  EXPECT_EQ(format_message(result.error(), ErrorLanguage::chinese), "第 2 行第 1 列：重复的键“a”（首次出现在第 1 行）");
}

TEST(CheckFormat, CountsColumnsInCodePointsAndLinesByAnyLineEnd) {
  EXPECT_EQ(format_check_result(Format::json, "[\"中文\", x]"), "line 1, column 8: syntax error at \"x\"");
  EXPECT_EQ(format_check_result(Format::json, "[\n\r\n\rx]"), "line 4, column 1: syntax error at \"x\"");
}

// A mebibyte of nesting, or of text that makes parsers look ahead: the check must not exhaust the stack or take too
// long. Unclosed constructs are rejected; complete pieces (a comment, a key) may be accepted.
TEST(CheckFormat, HandlesAMebibyteOfHostileRepetition) {
  const std::vector<std::pair<Format, std::vector<std::string_view>>> hostile{
      {Format::yaml, {"[", "{", "- ", "? ", "&a ", "!a ", "[a,", "{a: ", "---\n", ",\n"}},
      {Format::json, {"[", "{\"a\":", "\"", "[],"}},
      {Format::toml, {"[", "a.", "\"\"\"", "'", "[[a]]\n", "[a.b]\n", "\"a\"."}},
      {Format::xml, {"<a>", "<", "&", "<!--", "<a ", "<a b='", "<?a ?>"}},
      {Format::properties, {"\\", "\\\n", "a=\\u0041\\\n"}},
  };
  for (const auto& [format, chunks] : hostile) {
    for (const std::string_view chunk : chunks) {
      const Result<> result = validate_syntax(format, repeat(chunk, 1024 * 1024 / chunk.size()));
      if (format == Format::json || format == Format::xml) {
        EXPECT_FALSE(result) << chunk;
      }
      if (!result) {
        EXPECT_TRUE(result.error().message.starts_with("line ")) << result.error().message;
      }
    }
  }
}

}  // namespace
}  // namespace cc
