#include "cli/language.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/system/file.h"
#include "cli/i18n.h"

namespace cc::cli {
namespace {

class Chinese : public testing::Test {
 protected:
  Chinese() { set_language("zh_CN"); }
  ~Chinese() override { set_language(""); }
};

TEST(Language, ComesFromTheFirstVariableThatIsSet) {
  EXPECT_EQ(detect_language({.lang = "zh_CN.UTF-8"}), "zh_CN");
  EXPECT_EQ(detect_language({.lc_messages = "en_US.UTF-8", .lang = "zh_CN.UTF-8"}), "");
  EXPECT_EQ(detect_language({.lc_all = "zh_CN.UTF-8", .lc_messages = "en_US.UTF-8", .lang = "C"}), "zh_CN");
  EXPECT_EQ(detect_language({}), "");
}

TEST(Language, CanBeChosenFromAListUnlessTheLocaleIsC) {
  EXPECT_EQ(detect_language({.language = "de:zh_CN:en", .lang = "en_US.UTF-8"}), "zh_CN");
  EXPECT_EQ(detect_language({.language = "de:en:zh_CN", .lang = "zh_CN.UTF-8"}), "");
  EXPECT_EQ(detect_language({.language = "zh_CN", .lang = "C.UTF-8"}), "");
  EXPECT_EQ(detect_language({.language = "zh_CN", .lc_all = "POSIX"}), "");
}

TEST(Language, IsEnglishWithoutACatalog) {
  EXPECT_EQ(detect_language({.lang = "zh"}), "zh_CN");
  EXPECT_EQ(detect_language({.lang = "zh_CN.utf8@pinyin"}), "zh_CN");
  EXPECT_EQ(detect_language({.lang = "zh_TW.UTF-8"}), "");
  EXPECT_EQ(detect_language({.lang = "fr_FR.UTF-8"}), "");
  EXPECT_EQ(detect_language({.lang = "zh_CN.GB18030"}), "") << "texts are in UTF-8";
}

TEST_F(Chinese, InsertsValuesAtThePositionsOfTheTranslation) {
  EXPECT_EQ(tr("would add the application \"{}\"", "shop"), "将添加应用“shop”");
  EXPECT_EQ(tr("would grant {} to {}", "developer", "lilei"), "将授予 lilei 角色 developer");
  EXPECT_EQ(format_list(std::vector<std::string>{"dev", "prod"}), "dev、prod");
}

TEST_F(Chinese, UsesOnePluralForm) {
  for (const unsigned count : {0U, 1U, 9U, 4'000'000'000U})
    EXPECT_EQ(tr_plural(count, "{} config", "{} configs", count), fmt::format("{} 个配置", count));
}

TEST_F(Chinese, TranslatesAWordByItsContext) {
  EXPECT_EQ(translate_term("change", "open"), "待发布");
  EXPECT_EQ(translate_term("event", "open"), "提交");
  EXPECT_EQ(translate_term("event", "unknown"), "unknown");
}

TEST_F(Chinese, SaysAnErrorByItsReasonWithTheWordsOfTheSystem) {
  const Error error = read_file("/no/such/file").error();
  EXPECT_THAT(localize_error(error), testing::StartsWith("无法读取 /no/such/file："));
  EXPECT_THAT(localize_error(error), testing::Not(testing::HasSubstr("No such file")));
  EXPECT_EQ(localize_message(error), localize_error(error));
  EXPECT_EQ(localize_error({Code::internal, "of a newer server"}), "of a newer server");
}

TEST_F(Chinese, KeepsUntranslatedTextsInEnglish) {
  EXPECT_EQ(translate("nobody translates this"), "nobody translates this");
  EXPECT_EQ(translate(""), "") << "gettext keeps the description of the catalog there";
  EXPECT_THAT(translate_table_headers({"NAME", "", "x"}), testing::ElementsAre("名称", "", "x"));
}

TEST(English, NeedsNoCatalog) {
  EXPECT_EQ(tr("add the application \"{}\"", "shop"), "add the application \"shop\"");
  EXPECT_EQ(tr_plural(1, "{} config", "{} configs", 1), "1 config");
  EXPECT_EQ(tr_plural(9, "{} config", "{} configs", 9), "9 configs");
  EXPECT_EQ(translate_term("status", "open"), "open");
  EXPECT_EQ(format_list(std::vector<std::string>{"dev", "prod"}), "dev, prod");
}

}  // namespace
}  // namespace cc::cli
