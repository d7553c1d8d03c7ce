#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "documents/formats/errors.h"
#include "documents/formats/format_test.h"

namespace cc {
namespace {

std::string yaml(std::string_view content) {
  return syntax_check_message(ConfigFormat::yaml, content);
}

TEST(CheckYaml, AcceptsOrdinaryDocuments) {
  EXPECT_EQ(yaml("# 注释\nserver:\n  port: 8080\n  名称: \"订单\"\nlist:\n- a\n- {b: 1, c: [2, 3]}\ntext: |\n  x\n"
                 "folded: >-\n  a\n  b\nempty:\n? complex: key\n: value\n'quoted': \"\\u4e2d\"\nurl: http://a/#b\n"
                 "pattern: 'a: b'\nmulti: a\n  b\n"),
            "accepted");
}

TEST(CheckYaml, AcceptsAQuestionMarkInATextBetweenBrackets) {
  for (const char* fine :
       {"[http://host/a?b=1, x]", "{when: 0 15 2 * * ?}", "[a?]", "{a?b: 1}", "[why?, \"why?\"]", "a: b?c\n",
        "[? a : b]", "{? a : b, c: d}", "? a?b\n: c\n", "- ? a\n  : b\n", "[a,\n ? b : c]", "a: !<tag:x?y> b\n"})
    EXPECT_EQ(yaml(fine), "accepted") << fine;
  EXPECT_EQ(yaml("{a?b: 1, \"a?b\": 2}"),
            syntax_error_message(1, 10, errors::SyntaxDuplicateKey{.key = "a?b", .first_line = 1}));
}

TEST(CheckYaml, AcceptsABlockTextAfterAnAnchorOrATag) {
  for (const char* fine :
       {"steps:\n  - &build |\n    make\n  - *build\n", "- !vault |\n  make\n- !!str >-\n  make\n  it\n",
        "- - &a !!str |2 # comment\n      make\n    it\n  - *a\n", "? &a |\n  make\n: !!str |+\n  it\n\n",
        "- &a |\r\n  make\r\n- *a\r\n", "a: |\n  - &a |\n  make\nb: 'x\n  - &a |\n  y'\n"})
    EXPECT_EQ(yaml(fine), "accepted") << fine;
  EXPECT_EQ(yaml("- &a |\n  make\n it\n"), syntax_error_message(3, 2, errors::YamlExpectedItem{}));
  EXPECT_EQ(yaml("- &a |\n  make\n- {a: 1, a: 2}\n"),
            syntax_error_message(3, 10, errors::SyntaxDuplicateKey{.key = "a", .first_line = 3}));
}

TEST(CheckYaml, AcceptsASingleScalar) {
  EXPECT_EQ(yaml("中文"), "accepted");
  EXPECT_EQ(yaml("a\nb"), "accepted");
}

TEST(CheckYaml, AcceptsSeveralDocuments) {
  EXPECT_EQ(yaml("a: 1\n---\na: 2\n---\n- 3\n...\n"), "accepted");
  EXPECT_EQ(yaml("---\na: 1\n---\n"), "accepted");
  EXPECT_EQ(yaml("%YAML 1.2\n---\na: 1\n...\n%YAML 1.2\n---\nb: 1\n"), "accepted");
  EXPECT_EQ(yaml("a: 1\rb:\r  c: 2\r"), "accepted");
  EXPECT_EQ(yaml("a: 1\r\n---\r\nb: 1\r\n...\r\n---\r\nc: 1\r\n"), "accepted");
}

TEST(CheckYaml, RejectsTwoNodesInOneDocument) {
  const LocalizedMessage expected = errors::YamlExpectedDocumentEnd{};
  EXPECT_EQ(yaml("[a]\n[b]\n"), syntax_error_message(2, 1, expected));
  EXPECT_EQ(yaml("[]---\"a\""), syntax_error_message(1, 3, expected));
  EXPECT_EQ(yaml("\"a\" \"b\""), syntax_error_message(1, 5, expected));
}

TEST(CheckYaml, RejectsADuplicateKeyInOneMapping) {
  EXPECT_EQ(yaml("server:\n  port: 1\n  host: a\n  port: 2\n"),
            syntax_error_message(4, 3, errors::SyntaxDuplicateKey{.key = "port", .first_line = 2}));
  EXPECT_EQ(yaml("{a: 1, \"a\": 2}"),
            syntax_error_message(1, 8, errors::SyntaxDuplicateKey{.key = "a", .first_line = 1}));
  EXPECT_EQ(yaml("\"\\u4e2d\": 1\n中: 2\n"),
            syntax_error_message(2, 1, errors::SyntaxDuplicateKey{.key = "中", .first_line = 1}));
  EXPECT_EQ(yaml("a: 1\n? a\n: 2\n"),
            syntax_error_message(2, 3, errors::SyntaxDuplicateKey{.key = "a", .first_line = 1}));
  EXPECT_EQ(yaml("1: a\n'1': b\n"),
            syntax_error_message(2, 1, errors::SyntaxDuplicateKey{.key = "1", .first_line = 1}));
  EXPECT_EQ(yaml("~: a\nnull: b\n"),
            syntax_error_message(2, 1, errors::SyntaxDuplicateKey{.key = "null", .first_line = 1}));
  EXPECT_EQ(yaml("&k a: 1\n*k : 2\n"),
            syntax_error_message(2, 1, errors::SyntaxDuplicateKey{.key = "a", .first_line = 1}));
}

TEST(CheckYaml, AcceptsTheSameKeyInDifferentMappings) {
  EXPECT_EQ(yaml("a: {a: {a: 1}}\nb:\n- a: 1\n- a: 1\n---\na: 1\n"), "accepted");
  EXPECT_EQ(yaml("{a: b, b: a}"), "accepted");
  EXPECT_EQ(yaml("a: 1\nA: 2\n"), "accepted");
  EXPECT_EQ(yaml("? [a]\n: 1\n? [a]\n: 2\n"), "accepted") << "keys that are collections are not compared";
}

TEST(CheckYaml, AcceptsAnchorsAliasesAndMergeKeys) {
  EXPECT_EQ(yaml("base: &base {x: 1}\na:\n  <<: *base\n  x: 2\nb: *base\nc: {<<: [*base, *base]}\n"), "accepted");
  EXPECT_EQ(yaml("a: &x 1\na2: &x 2\nb: *x\n"), "accepted");
  EXPECT_EQ(yaml("b: &b {}\na:\n  <<: *b\n  <<: *b\n"),
            syntax_error_message(4, 3, errors::SyntaxDuplicateKey{.key = "<<", .first_line = 3}));
}

TEST(CheckYaml, RejectsUndefinedAndRecursiveAliases) {
  EXPECT_EQ(yaml("a: *b\n"), syntax_error_message(1, 4, errors::YamlUnknownAnchor{.name = "b"}));
  EXPECT_EQ(yaml("a: &x 1\n---\nb: *x\n"), syntax_error_message(3, 4, errors::YamlUnknownAnchor{.name = "x"}));
  EXPECT_EQ(yaml("a: *.example.com\n"), syntax_error_message(1, 4, errors::YamlAnchorName{}));
  EXPECT_EQ(yaml("a: &x [1, *x]\n"), syntax_error_message(1, 11, errors::YamlRecursiveAlias{}));
}

TEST(CheckYaml, NeverExpandsAnAliasBomb) {
  std::string bomb = "a0: &a0 [lol, lol, lol, lol, lol, lol, lol, lol, lol]\n";
  for (int i = 1; i < 20; ++i) {
    const std::string previous = "*a" + std::to_string(i - 1);
    bomb += "a" + std::to_string(i) + ": &a" + std::to_string(i) + " [" + previous;
    for (int k = 0; k < 8; ++k)
      bomb += ", " + previous;
    bomb += "]\n";
  }
  EXPECT_EQ(yaml(bomb), syntax_error_message(6, 15, errors::FlatSizeTooLarge{.limit = "16 MiB"}));
}

TEST(CheckYaml, CountsExpandedAliasesOfAllDocuments) {
  std::string document = "---\na: &a " + std::string(100'000, 'x') + "\n";
  for (int i = 0; i < 100; ++i)
    document += "b" + std::to_string(i) + ": *a\n";
  EXPECT_EQ(yaml(document), "accepted");
  EXPECT_EQ(yaml(document + document), syntax_error_message(172, 6, errors::FlatSizeTooLarge{.limit = "16 MiB"}));
}

TEST(CheckYaml, CountsLevelsThroughAliases) {
  std::string deep = "a0: &a0 [1]\n";
  for (int i = 1; i < 99; ++i) {
    deep += "a" + std::to_string(i) + ": &a" + std::to_string(i) + " [*a" + std::to_string(i - 1) + "]\n";
  }
  EXPECT_EQ(yaml(deep), "accepted");
  EXPECT_EQ(yaml(deep + "a99: [*a98]\n"), syntax_error_message(100, 7, errors::YamlAliasesTooDeep{.limit = 100}));
}

TEST(CheckYaml, RejectsTabsAsIndentation) {
  const LocalizedMessage tab = errors::YamlTabIndentation{};
  EXPECT_EQ(yaml("a:\n\tb: 1\n"), syntax_error_message(2, 1, tab));
  EXPECT_EQ(yaml("a:\n\t- b\n"), syntax_error_message(2, 1, tab));
  EXPECT_EQ(yaml("a:\n  \tb: 1\n"), syntax_error_message(2, 3, tab));
  EXPECT_EQ(yaml("\ta: 1\n"), syntax_error_message(1, 1, tab));
  EXPECT_EQ(yaml("a:\n\tb\n"), syntax_error_message(2, 1, tab));
}

TEST(CheckYaml, AcceptsTabsOutsideTheIndentation) {
  EXPECT_EQ(yaml("a:\t1\nb: x\ty\t# comment\nc: {\n\td: 1,\n\te: [\n\t\t2]}\n# \tcomment\n"), "accepted");
  EXPECT_EQ(yaml("{\n\t\"a\": [\n\t\t1\n\t]\n}\n"), "accepted") << "JSON indented by tabs is YAML";
  EXPECT_EQ(yaml("a: |\n  b\n  \tc\n"), "accepted");
}

TEST(CheckYaml, ReportsThePositionOfAnError) {
  EXPECT_EQ(yaml("a: [1, 2\nb: 3\n"), "line 2, column 2: expected \",\" or \"]\"");
  EXPECT_EQ(yaml("a: 'b\n"), syntax_error_message(1, 4, errors::YamlUnclosedQuote{}));
  EXPECT_EQ(yaml("a: b: c\n"), syntax_error_message(1, 5, errors::YamlMisplacedColon{}));
  EXPECT_EQ(yaml("a:\n  - b\n c: 1\n"), syntax_error_message(3, 2, errors::YamlExpectedKey{}));
  EXPECT_EQ(yaml("中文: @x\n"), syntax_error_message(1, 5, errors::YamlInvalidStartOfValue{}));
  EXPECT_EQ(yaml("a: \"\\q\"\n"), syntax_error_message(1, 5, errors::YamlUnknownEscape{}));
  EXPECT_EQ(yaml("a: }\n"), syntax_error_message(1, 4, errors::YamlInvalidStartOfValue{}));
  EXPECT_EQ(yaml("a: 'b' c\n"), syntax_error_message(1, 8, errors::YamlExpectedKey{}));
  EXPECT_EQ(yaml("a: 1\n b: 2\n"), syntax_error_message(2, 3, errors::YamlMisplacedColon{}));
  EXPECT_EQ(yaml("a:\n    b: 1\n  c: 2\n"), syntax_error_message(3, 3, errors::YamlExpectedKey{}));
  EXPECT_EQ(yaml("a: !!str\n  - x\nb\n"), syntax_error_message(3, 1, errors::YamlExpectedColon{}));
  EXPECT_EQ(yaml("%YAML 1.2\na: 1\n"), syntax_error_message(2, 1, errors::YamlExpectedDocumentEnd{}));
  EXPECT_EQ(yaml("%YAML 2.0\n---\na: 1\n"), "line 1, column 1: found incompatible YAML document");
}

TEST(CheckYaml, RejectsMissingParts) {
  EXPECT_EQ(yaml("a: 1\nb\n"), syntax_error_message(2, 1, errors::YamlExpectedColon{}));
  EXPECT_EQ(yaml("a: 1\n[b]\n"), syntax_error_message(2, 1, errors::YamlExpectedColon{}));
  EXPECT_EQ(yaml("[a,,b]"), syntax_error_message(1, 4, errors::YamlInvalidStartOfValue{}));
  EXPECT_EQ(yaml("[,]"), syntax_error_message(1, 2, errors::YamlInvalidStartOfValue{}));
  EXPECT_EQ(yaml("{a: 1,,}"), syntax_error_message(1, 7, errors::YamlInvalidStartOfValue{}));
  EXPECT_EQ(yaml("a: \"b\n\"c\": \"d\n"), syntax_error_message(2, 2, errors::YamlExpectedKey{}));
  EXPECT_EQ(yaml("a: &x !t # comment\n  'b\n"), syntax_error_message(2, 3, errors::YamlUnclosedQuote{}));
}

TEST(CheckYaml, AcceptsOmittedOptionalParts) {
  EXPECT_EQ(yaml("a:\nb: [c,]\nd: {e, f: , g: ~,}\n? h\n? i\n:\nj: [null, ~]\nl: &x\nm: !!null\nn: 'it''s'\n"),
            "accepted");
  EXPECT_EQ(yaml("- a\n-\n- ? c\n"), "accepted");
}

TEST(CheckYaml, RejectsControlCharacters) {
  EXPECT_EQ(yaml(std::string_view("a\0b\0", 4)), "line 1, column 2: control character U+0000");
  EXPECT_EQ(yaml("a: 1\nb: \x04x\n"), "line 2, column 4: control character U+0004");
  EXPECT_EQ(yaml("a: é\u00A0\uFFFD\n"), "accepted");
  for (const std::string_view character : {"\xC2\x81", "\xEF\xBF\xBE", "\xEF\xBF\xBF"}) {
    EXPECT_EQ(yaml("a: é" + std::string(character) + "\n"),
              syntax_error_message(1, 5, errors::YamlForbiddenCharacter{}));
  }
}

TEST(CheckYaml, AcceptsUpTo100Levels) {
  EXPECT_EQ(yaml(repeat("[", 100) + repeat("]", 100)), "accepted");
  EXPECT_EQ(yaml(repeat("[", 101) + repeat("]", 101)),
            syntax_error_message(1, 101, errors::SyntaxTooDeep{.limit = 100}));
  EXPECT_EQ(yaml(repeat("{a: ", 100) + "1" + repeat("}", 100)), "accepted");
  EXPECT_EQ(yaml(repeat("{a: ", 101) + "1" + repeat("}", 101)),
            syntax_error_message(1, 401, errors::SyntaxTooDeep{.limit = 100}));
  EXPECT_EQ(yaml(repeat("- ", 100) + "1"), "accepted");
  EXPECT_EQ(yaml(repeat("- ", 101) + "1"), syntax_error_message(1, 201, errors::SyntaxTooDeep{.limit = 100}));
  EXPECT_EQ(yaml(repeat("[", 10'001)), syntax_error_message(1, 101, errors::SyntaxTooDeep{.limit = 100}));
}

}  // namespace
}  // namespace cc
