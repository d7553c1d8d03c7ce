#include <gtest/gtest.h>

#include "documents/formats/format_test.h"

namespace cc {
namespace {

std::string xml(std::string_view content) {
  return verdict(Format::xml, content);
}

std::string unexpected_in_tag(int column, const std::string& found) {
  return "line 1, column " + std::to_string(column) + ": unexpected \"" + found +
         R"("; write a tag as <name attribute="value">, and "<" in a text or value as "&lt;")";
}

std::string unclosed_markup(int column, const std::string& start) {
  return "line 1, column " + std::to_string(column) + ": \"" + start + "\" is not closed; check its end and its quotes";
}

TEST(CheckXml, AcceptsWellFormedDocuments) {
  EXPECT_EQ(xml("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
                "<!-- 注释 -->\n"
                "<?style sheet?>\n"
                "<b:beans xmlns:b=\"urn:b\" a='1 &lt; 2 > 1'>\n"
                "  <中文 名=\"值\"/>text &amp; &#20013; &#x4e2d;<![CDATA[ <any> & ]] ]]></b:beans >\n"
                "<!-- after -->\n"),
            "accepted");
}

TEST(CheckXml, RejectsTagsThatDoNotMatch) {
  EXPECT_EQ(xml("<a>\n <b>\n</a>"), "line 3, column 1: end tag \"a\" where \"b\" is open (from line 2)");
  EXPECT_EQ(xml("<a>\n <b/>"), "line 1, column 1: element \"a\" is not closed");
  EXPECT_EQ(xml("<a/></a>"), unexpected_in_tag(6, "/"));
  EXPECT_EQ(xml("<a"), unclosed_markup(1, "<a"));
  EXPECT_EQ(xml("<a></a"), unclosed_markup(4, "</a"));
  EXPECT_EQ(xml("<"), unclosed_markup(1, "<"));
  EXPECT_EQ(xml("<a>< b/></a>"), unexpected_in_tag(5, " "));
  EXPECT_EQ(xml("<名称（1）/>"), unexpected_in_tag(4, "（"));
  EXPECT_EQ(xml("<1/>"), unexpected_in_tag(2, "1"));
}

TEST(CheckXml, RequiresExactlyOneRoot) {
  const std::string after = "content after the root element; a document has one root, which contains everything";
  EXPECT_EQ(xml("\uFEFF\uFEFF<a/>"), "line 1, column 1: text before the root element");
  EXPECT_EQ(xml("<a/>\n<b/>"), "line 2, column 1: " + after);
  EXPECT_EQ(xml("<a/>\n中"), "line 2, column 1: " + after);
  EXPECT_EQ(xml("x<a/>"), "line 1, column 1: text before the root element");
  EXPECT_EQ(xml("<a/><![CDATA[x]]>"), "line 1, column 5: " + after);
  EXPECT_EQ(xml("<!-- only -->"), "line 1, column 14: no root element");
}

TEST(CheckXml, RejectsInvalidAttributes) {
  EXPECT_EQ(xml("<a b='1' c='2' b='3'/>"), "line 1, column 16: duplicate attribute \"b\"");
  EXPECT_EQ(xml("<a b=1/>"), unexpected_in_tag(6, "1"));
  EXPECT_EQ(xml("<a b/>"), unexpected_in_tag(5, "/"));
  EXPECT_EQ(xml("<a b='1'c='2'/>"), unexpected_in_tag(9, "c"));
  EXPECT_EQ(xml("<a b='<'/>"), unexpected_in_tag(7, "<"));
  EXPECT_EQ(xml("<a b='1/>"), unclosed_markup(1, "<a"));
}

TEST(CheckXml, NeverResolvesEntities) {
  const std::string unknown = "; use amp, lt, gt, quot, apos or a numeric character reference";
  EXPECT_EQ(xml("<a>&nbsp;</a>"), "line 1, column 4: unknown entity \"nbsp\"" + unknown);
  EXPECT_EQ(xml("<a b='&xxe;'/>"), "line 1, column 7: unknown entity \"xxe\"" + unknown);
  EXPECT_EQ(xml("<!DOCTYPE a SYSTEM 'a.dtd'>\n<a>&nbsp;</a>"), "line 2, column 4: unknown entity \"nbsp\"" + unknown);
  EXPECT_EQ(xml("<!DOCTYPE a SYSTEM 'a.dtd'>\n<a b='&lt;&x;'/>"), "line 2, column 11: unknown entity \"x\"" + unknown);
  EXPECT_EQ(xml("<a>1 & 2</a>"), "line 1, column 6: \"&\" does not start a reference; write \"&amp;\"");
  for (const std::string reference : {"&#;", "&#x;", "&#1a;", "&b=2"})
    EXPECT_EQ(xml("<a b='" + reference + "'/>"), "line 1, column 7: \"&\" does not start a reference; write \"&amp;\"");
  EXPECT_EQ(xml("<a>&;</a>"), "line 1, column 4: \"&\" does not start a reference; write \"&amp;\"");
  for (const std::string_view number : {"#0", "#x0", "#xD800", "#x110000", "#xFFFE", "#99999999999"}) {
    EXPECT_EQ(xml("<a>&" + std::string(number) + ";</a>"),
              "line 1, column 4: reference to a character that XML forbids")
        << number;
  }
}

TEST(CheckXml, AcceptsADocumentTypeWithoutDeclarations) {
  EXPECT_EQ(xml("<!DOCTYPE properties SYSTEM \"http://java.sun.com/dtd/properties.dtd\">\n<properties/>"), "accepted");
  EXPECT_EQ(xml("<!DOCTYPE mapper PUBLIC \"-//mybatis.org//DTD Mapper 3.0//EN\" 'mapper>[.dtd'><mapper/>"), "accepted");
  const std::string own = "DOCTYPE with declarations of its own; entities are not accepted, so write out their values";
  EXPECT_EQ(xml("<!DOCTYPE a [<!ENTITY x SYSTEM \"file:///etc/passwd\">]><a>&x;</a>"), "line 1, column 13: " + own);
  EXPECT_EQ(xml("<!DOCTYPE a\n[]><a/>"), "line 2, column 1: " + own);
  EXPECT_EQ(xml("<a/><!DOCTYPE a>"),
            "line 1, column 5: content after the root element; a document has one root, which contains everything");
  EXPECT_EQ(xml("<!DOCTYPE a><!DOCTYPE a><a/>"),
            "line 1, column 13: unexpected \"<!DOCTYPE\"; before the root element only comments, <?…?> and one "
            "<!DOCTYPE name SYSTEM \"…\"> are allowed");
  EXPECT_EQ(xml("<!DOCTYPE a"), "line 1, column 12: no root element");
}

TEST(CheckXml, RejectsADeclaredEncodingOtherThanUtf8) {
  EXPECT_EQ(xml("<?xml version='1.0' encoding='utf-8'?><a>中</a>"), "accepted");
  EXPECT_EQ(xml("<?xml version='1.0' encoding='GBK'?><a>ascii</a>"), "accepted");
  EXPECT_EQ(xml("<?xml version='1.0' encoding='GBK'?><a>中</a>"),
            "line 1, column 1: declares the encoding \"GBK\", but content is UTF-8");
  EXPECT_EQ(xml("<?xml version='1.0' encoding='UTF-16'?><a>ascii</a>"),
            "line 1, column 1: declares the encoding \"UTF-16\", but content is UTF-8");
}

TEST(CheckXml, ChecksTheDeclarationStrictly) {
  EXPECT_EQ(xml("<?xml version = '1.1' encoding='UTF-8' standalone='yes' ?><a/>"), "accepted");
  EXPECT_EQ(xml("<?xml version=\"1.0\" standalone=\"no\"?><a/>"), "accepted");
  for (const std::string_view declaration :
       {"", " encoding='UTF-8'", " version='2.0'", " version='1.0' encoding=''", " version='1.0'encoding='UTF-8'",
        " version=1.0", " version='1.0' standalone='maybe'", " version='1.0' more='1'", " version='1.0' x",
        " version='1.0' standalone='yes' encoding='UTF-8'"}) {
    EXPECT_EQ(xml("<?xml" + std::string(declaration) + "?><a/>"),
              "line 1, column 1: malformed XML declaration; write <?xml version=\"1.0\" encoding=\"UTF-8\"?>")
        << declaration;
  }
}

TEST(CheckXml, RejectsInvalidCommentsInstructionsAndSections) {
  EXPECT_EQ(xml("<a><!-- a -- b --></a>"), "line 1, column 11: \"--\" inside a comment");
  EXPECT_EQ(xml("<a><!-- a ---></a>"), "line 1, column 11: \"--\" inside a comment");
  EXPECT_EQ(xml("<a><!-- </a>"), unclosed_markup(4, "<!--"));
  EXPECT_EQ(xml("<a><![CDATA[ </a>"), "line 1, column 18: CDATA section is not closed");
  EXPECT_EQ(xml("<a>]]></a>"), "line 1, column 4: \"]]>\" in text; write \"]]&gt;\"");
  EXPECT_EQ(xml("<a><?p </a>"), unclosed_markup(4, "<?p"));
  EXPECT_EQ(xml("\n<?xml version='1.0'?><a/>"),
            "line 2, column 1: the XML declaration \"<?xml\" must be at the very beginning");
  EXPECT_EQ(xml("<?XML version='1.0'?><a/>"),
            "line 1, column 1: the XML declaration \"<?xml\" must be at the very beginning");
}

TEST(CheckXml, RejectsInvalidCharacters) {
  EXPECT_EQ(xml(std::string_view("<a>\0</a>", 8)), "line 1, column 4: control character U+0000");
  EXPECT_EQ(xml("<a>\x1B</a>"), "line 1, column 4: control character U+001B");
  EXPECT_EQ(xml("<a>\xEF\xBF\xBE</a>"), "line 1, column 4: character U+FFFE or U+FFFF");
}

TEST(CheckXml, AcceptsUpTo100Levels) {
  EXPECT_EQ(xml(repeat("<a>", 100) + repeat("</a>", 100)), "accepted");
  EXPECT_EQ(xml(repeat("<a>", 100) + "<a/>" + repeat("</a>", 100)),
            "line 1, column 301: deeper than 100 levels of nesting");
}

}  // namespace
}  // namespace cc
