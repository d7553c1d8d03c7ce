#include <gtest/gtest.h>

#include "documents/formats/errors.h"
#include "documents/formats/format_test.h"

namespace cc {
namespace {

std::string xml(std::string_view content) {
  return syntax_check_message(ConfigFormat::xml, content);
}

std::string unexpected_in_tag(int column, const std::string& found) {
  return syntax_error_message(1, column, errors::XmlUnexpectedInTag{.found = found});
}

std::string unclosed_markup(int column, const std::string& start) {
  return syntax_error_message(1, column, errors::XmlUnclosedMarkup{.start = start});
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
  EXPECT_EQ(xml("<a>\n <b>\n</a>"),
            syntax_error_message(3, 1, errors::XmlMismatchedEndTag{.name = "a", .open = "b", .first_line = 2}));
  EXPECT_EQ(xml("<a>\n <b/>"), syntax_error_message(1, 1, errors::XmlUnclosedElement{.name = "a"}));
  EXPECT_EQ(xml("<a/></a>"), unexpected_in_tag(6, "/"));
  EXPECT_EQ(xml("<a"), unclosed_markup(1, "<a"));
  EXPECT_EQ(xml("<a></a"), unclosed_markup(4, "</a"));
  EXPECT_EQ(xml("<"), unclosed_markup(1, "<"));
  EXPECT_EQ(xml("<a>< b/></a>"), unexpected_in_tag(5, " "));
  EXPECT_EQ(xml("<名称（1）/>"), unexpected_in_tag(4, "（"));
  EXPECT_EQ(xml("<1/>"), unexpected_in_tag(2, "1"));
}

TEST(CheckXml, RequiresExactlyOneRoot) {
  const LocalizedMessage after = errors::XmlContentAfterRoot{};
  EXPECT_EQ(xml("\uFEFF\uFEFF<a/>"), syntax_error_message(1, 1, errors::XmlTextBeforeRoot{}));
  EXPECT_EQ(xml("<a/>\n<b/>"), syntax_error_message(2, 1, after));
  EXPECT_EQ(xml("<a/>\n中"), syntax_error_message(2, 1, after));
  EXPECT_EQ(xml("x<a/>"), syntax_error_message(1, 1, errors::XmlTextBeforeRoot{}));
  EXPECT_EQ(xml("<a/><![CDATA[x]]>"), syntax_error_message(1, 5, after));
  EXPECT_EQ(xml("<!-- only -->"), "line 1, column 14: no root element");
}

TEST(CheckXml, RejectsInvalidAttributes) {
  EXPECT_EQ(xml("<a b='1' c='2' b='3'/>"), syntax_error_message(1, 16, errors::XmlDuplicateAttribute{.name = "b"}));
  EXPECT_EQ(xml("<a b=1/>"), unexpected_in_tag(6, "1"));
  EXPECT_EQ(xml("<a b/>"), unexpected_in_tag(5, "/"));
  EXPECT_EQ(xml("<a b='1'c='2'/>"), unexpected_in_tag(9, "c"));
  EXPECT_EQ(xml("<a b='<'/>"), unexpected_in_tag(7, "<"));
  EXPECT_EQ(xml("<a b='1/>"), unclosed_markup(1, "<a"));
}

TEST(CheckXml, NeverResolvesEntities) {
  EXPECT_EQ(xml("<a>&nbsp;</a>"), syntax_error_message(1, 4, errors::XmlUnknownEntity{.name = "nbsp"}));
  EXPECT_EQ(xml("<a b='&xxe;'/>"), syntax_error_message(1, 7, errors::XmlUnknownEntity{.name = "xxe"}));
  EXPECT_EQ(xml("<!DOCTYPE a SYSTEM 'a.dtd'>\n<a>&nbsp;</a>"),
            syntax_error_message(2, 4, errors::XmlUnknownEntity{.name = "nbsp"}));
  EXPECT_EQ(xml("<!DOCTYPE a SYSTEM 'a.dtd'>\n<a b='&lt;&x;'/>"),
            syntax_error_message(2, 11, errors::XmlUnknownEntity{.name = "x"}));
  EXPECT_EQ(xml("<a>1 & 2</a>"), syntax_error_message(1, 6, errors::XmlBareAmpersand{}));
  for (const std::string reference : {"&#;", "&#x;", "&#1a;", "&b=2"})
    EXPECT_EQ(xml("<a b='" + reference + "'/>"), syntax_error_message(1, 7, errors::XmlBareAmpersand{}));
  EXPECT_EQ(xml("<a>&;</a>"), syntax_error_message(1, 4, errors::XmlBareAmpersand{}));
  for (const std::string_view number : {"#0", "#x0", "#xD800", "#x110000", "#xFFFE", "#99999999999"}) {
    EXPECT_EQ(xml("<a>&" + std::string(number) + ";</a>"), syntax_error_message(1, 4, errors::XmlForbiddenReference{}))
        << number;
  }
}

TEST(CheckXml, AcceptsADocumentTypeWithoutDeclarations) {
  EXPECT_EQ(xml("<!DOCTYPE properties SYSTEM \"http://java.sun.com/dtd/properties.dtd\">\n<properties/>"), "accepted");
  EXPECT_EQ(xml("<!DOCTYPE mapper PUBLIC \"-//mybatis.org//DTD Mapper 3.0//EN\" 'mapper>[.dtd'><mapper/>"), "accepted");
  const LocalizedMessage own = errors::XmlInternalSubset{};
  EXPECT_EQ(xml("<!DOCTYPE a [<!ENTITY x SYSTEM \"file:///etc/passwd\">]><a>&x;</a>"),
            syntax_error_message(1, 13, own));
  EXPECT_EQ(xml("<!DOCTYPE a\n[]><a/>"), syntax_error_message(2, 1, own));
  EXPECT_EQ(xml("<a/><!DOCTYPE a>"), syntax_error_message(1, 5, errors::XmlContentAfterRoot{}));
  EXPECT_EQ(xml("<!DOCTYPE a><!DOCTYPE a><a/>"),
            syntax_error_message(1, 13, errors::XmlInvalidProlog{.found = "<!DOCTYPE"}));
  EXPECT_EQ(xml("<!DOCTYPE a"), "line 1, column 12: no root element");
}

TEST(CheckXml, RejectsADeclaredEncodingOtherThanUtf8) {
  EXPECT_EQ(xml("<?xml version='1.0' encoding='utf-8'?><a>中</a>"), "accepted");
  EXPECT_EQ(xml("<?xml version='1.0' encoding='GBK'?><a>ascii</a>"), "accepted");
  EXPECT_EQ(xml("<?xml version='1.0' encoding='GBK'?><a>中</a>"),
            syntax_error_message(1, 1, errors::XmlWrongEncoding{.encoding = "GBK"}));
  EXPECT_EQ(xml("<?xml version='1.0' encoding='UTF-16'?><a>ascii</a>"),
            syntax_error_message(1, 1, errors::XmlWrongEncoding{.encoding = "UTF-16"}));
}

TEST(CheckXml, ChecksTheDeclarationStrictly) {
  EXPECT_EQ(xml("<?xml version = '1.1' encoding='UTF-8' standalone='yes' ?><a/>"), "accepted");
  EXPECT_EQ(xml("<?xml version=\"1.0\" standalone=\"no\"?><a/>"), "accepted");
  for (const std::string_view declaration :
       {"", " encoding='UTF-8'", " version='2.0'", " version='1.0' encoding=''", " version='1.0'encoding='UTF-8'",
        " version=1.0", " version='1.0' standalone='maybe'", " version='1.0' more='1'", " version='1.0' x",
        " version='1.0' standalone='yes' encoding='UTF-8'"}) {
    EXPECT_EQ(xml("<?xml" + std::string(declaration) + "?><a/>"),
              syntax_error_message(1, 1, errors::XmlMalformedDeclaration{}))
        << declaration;
  }
}

TEST(CheckXml, RejectsInvalidCommentsInstructionsAndSections) {
  EXPECT_EQ(xml("<a><!-- a -- b --></a>"), syntax_error_message(1, 11, errors::XmlHyphensInComment{}));
  EXPECT_EQ(xml("<a><!-- a ---></a>"), syntax_error_message(1, 11, errors::XmlHyphensInComment{}));
  EXPECT_EQ(xml("<a><!-- </a>"), unclosed_markup(4, "<!--"));
  EXPECT_EQ(xml("<a><![CDATA[ </a>"), syntax_error_message(1, 18, errors::XmlUnclosedCdata{}));
  EXPECT_EQ(xml("<a>]]></a>"), syntax_error_message(1, 4, errors::XmlCdataEndInText{}));
  EXPECT_EQ(xml("<a><?p </a>"), unclosed_markup(4, "<?p"));
  EXPECT_EQ(xml("\n<?xml version='1.0'?><a/>"), syntax_error_message(2, 1, errors::XmlMisplacedDeclaration{}));
  EXPECT_EQ(xml("<?XML version='1.0'?><a/>"), syntax_error_message(1, 1, errors::XmlMisplacedDeclaration{}));
}

TEST(CheckXml, RejectsInvalidCharacters) {
  EXPECT_EQ(xml(std::string_view("<a>\0</a>", 8)), "line 1, column 4: control character U+0000");
  EXPECT_EQ(xml("<a>\x1B</a>"), "line 1, column 4: control character U+001B");
  EXPECT_EQ(xml("<a>\xEF\xBF\xBE</a>"), syntax_error_message(1, 4, errors::XmlForbiddenCharacter{}));
}

TEST(CheckXml, AcceptsUpTo100Levels) {
  EXPECT_EQ(xml(repeat("<a>", 100) + repeat("</a>", 100)), "accepted");
  EXPECT_EQ(xml(repeat("<a>", 100) + "<a/>" + repeat("</a>", 100)),
            syntax_error_message(1, 301, errors::SyntaxTooDeep{.limit = 100}));
}

}  // namespace
}  // namespace cc
