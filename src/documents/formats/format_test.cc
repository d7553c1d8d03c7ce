#include "documents/formats/format_test.h"

#include <array>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <gtest/gtest.h>

#include "base/test_errors.h"
#include "documents/formats/errors.h"

namespace cc {
namespace {

constexpr std::array kAll{ConfigFormat::properties, ConfigFormat::yaml, ConfigFormat::json, ConfigFormat::toml,
                          ConfigFormat::env,        ConfigFormat::xml,  ConfigFormat::text};

// A minimal valid document of each format.
std::string sample(ConfigFormat format) {
  switch (format) {
    case ConfigFormat::properties:
      return "name=值\r\nport=1\r\n";
    case ConfigFormat::yaml:
      return "name: 值\r\nport: 1\r\n";
    case ConfigFormat::json:
      return "{\"name\": \"值\",\r\n\"port\": 1}\r\n";
    case ConfigFormat::toml:
      return "name = \"值\"\r\nport = 1\r\n";
    case ConfigFormat::xml:
      return "<config name=\"值\">\r\n<port>1</port></config>\r\n";
    case ConfigFormat::env:
      return "name=值\r\nport=1\r\n";
    case ConfigFormat::text:
      break;
  }
  return "值\r\n";
}

TEST(CheckFormat, AcceptsChineseTextAndCrLfInEveryFormat) {
  for (const ConfigFormat format : kAll)
    EXPECT_EQ(syntax_check_message(format, sample(format)), "accepted") << to_string(format);
}

TEST(CheckFormat, AcceptsContentWithAndWithoutAFinalNewline) {
  for (const ConfigFormat format : kAll) {
    std::string content = sample(format);
    content.resize(content.size() - 2);
    EXPECT_EQ(syntax_check_message(format, content), "accepted") << to_string(format);
  }
}

TEST(CheckFormat, SkipsAByteOrderMarkAtTheStart) {
  for (const ConfigFormat format : kAll) {
    EXPECT_EQ(syntax_check_message(format, "\xEF\xBB\xBF" + sample(format)), "accepted") << to_string(format);
  }
}

TEST(CheckFormat, DoesNotCountTheByteOrderMarkAsAColumn) {
  EXPECT_EQ(syntax_check_message(ConfigFormat::json, "\xEF\xBB\xBF!"), "line 1, column 1: syntax error at \"!\"");
}

TEST(CheckFormat, RejectsInvalidUtf8InEveryFormatWithTheOffset) {
  for (const ConfigFormat format : kAll) {
    EXPECT_EQ(syntax_check_message(format, "a\n中\xC4\xE3"),
              syntax_error_message(2, 2, errors::SyntaxNotUtf8{.byte = "C4", .offset = 5}))
        << to_string(format);
  }
  EXPECT_EQ(syntax_check_message(ConfigFormat::text, "\xEF\xBB\xBF\xFF"),
            syntax_error_message(1, 1, errors::SyntaxNotUtf8{.byte = "FF", .offset = 3}));
}

TEST(CheckFormat, AcceptsEmptyContentExceptInJsonAndXml) {
  for (const std::string_view empty : {"", "\xEF\xBB\xBF", " \n\n"}) {
    for (const ConfigFormat format :
         {ConfigFormat::properties, ConfigFormat::yaml, ConfigFormat::toml, ConfigFormat::text}) {
      EXPECT_EQ(syntax_check_message(format, empty), "accepted") << to_string(format);
    }
  }
  EXPECT_EQ(syntax_check_message(ConfigFormat::json, ""), syntax_error_message(1, 1, errors::JsonEmpty{}));
  EXPECT_EQ(syntax_check_message(ConfigFormat::json, " \n"), syntax_error_message(2, 1, errors::JsonEmpty{}));
  EXPECT_EQ(syntax_check_message(ConfigFormat::xml, ""), "line 1, column 1: no root element");
  EXPECT_EQ(syntax_check_message(ConfigFormat::xml, " \n"), "line 2, column 1: no root element");
}

TEST(CheckFormat, AcceptsAnyUtf8AsText) {
  EXPECT_EQ(syntax_check_message(ConfigFormat::text, std::string_view("{[<a>\0\x01\x7F \t\r", 11)), "accepted");
}

TEST(CheckFormat, ReturnsLineColumnAndReason) {
  const Result<> result = validate_syntax(ConfigFormat::json, "{\n \"a\": 1,\n  \"a\": 2}");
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
  const Result<> result = validate_syntax(ConfigFormat::yaml, "a: 1\na: 2\n");
  ASSERT_FALSE(result);
  EXPECT_EQ(format_message(result.error(), MessageLanguage::chinese),
            "第 2 行第 1 列：重复的键“a”（首次出现在第 1 行）");
}

TEST(CheckFormat, CountsColumnsInCodePointsAndLinesByAnyLineEnd) {
  EXPECT_EQ(syntax_check_message(ConfigFormat::json, "[\"中文\", x]"), "line 1, column 8: syntax error at \"x\"");
  EXPECT_EQ(syntax_check_message(ConfigFormat::json, "[\n\r\n\rx]"), "line 4, column 1: syntax error at \"x\"");
}

// A mebibyte of nesting, or of text that makes parsers look ahead: the check must not exhaust the stack or take too
// long. Unclosed constructs are rejected; complete pieces (a comment, a key) may be accepted.
TEST(CheckFormat, HandlesAMebibyteOfHostileRepetition) {
  const std::vector<std::pair<ConfigFormat, std::vector<std::string_view>>> hostile{
      {ConfigFormat::yaml, {"[", "{", "- ", "? ", "&a ", "!a ", "[a,", "{a: ", "---\n", ",\n"}},
      {ConfigFormat::json, {"[", "{\"a\":", "\"", "[],"}},
      {ConfigFormat::toml, {"[", "a.", "\"\"\"", "'", "[[a]]\n", "[a.b]\n", "\"a\"."}},
      {ConfigFormat::xml, {"<a>", "<", "&", "<!--", "<a ", "<a b='", "<?a ?>"}},
      {ConfigFormat::properties, {"\\", "\\\n", "a=\\u0041\\\n"}},
  };
  for (const auto& [format, chunks] : hostile) {
    for (const std::string_view chunk : chunks) {
      const Result<> result = validate_syntax(format, repeat(chunk, 1024 * 1024 / chunk.size()));
      if (format == ConfigFormat::json || format == ConfigFormat::xml) {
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
