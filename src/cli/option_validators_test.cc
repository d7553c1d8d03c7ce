#include "cli/option_validators.h"

#include <algorithm>
#include <optional>

#include <CLI/CLI.hpp>
#include <gmock/gmock.h>

namespace cc::cli {
namespace {

TEST(Check, NamesTheAllowedValues) {
  const OptionValidator check = one_of({"table", "json"});
  EXPECT_EQ(check("json"), "");
  EXPECT_EQ(check("xml"), "\"xml\" is not one of table, json");
}

TEST(Check, AcceptsIntegersWithinTheirLimits) {
  const OptionValidator check = in_range(1, 64);
  EXPECT_EQ(check("1"), "");
  EXPECT_EQ(check("64"), "");
  for (const char* text : {"0", "65", "-1", "1.5", "many", ""})
    EXPECT_NE(check(text), "") << text;
  EXPECT_EQ(check("65"), "\"65\" is not a whole number from 1 to 64");
  EXPECT_EQ(positive_integer()("0"), "\"0\" is not a whole number of at least 1");
}

class EmptyValues : public testing::Test {
 protected:
  EmptyValues() {
    root_.fallthrough();
    root_.add_option("--server", environment_)->type_name("URL");
    CLI::App* grant = root_.add_subcommand("grant", "");
    grant->add_option("user", user_)->type_name("USER");
    grant->add_option("--environment", environment_)->type_name("ENV");
    grant->add_option("--application", application_, "Only in this one; \"\": in all")->type_name("APP");
    grant->add_option("--revision", revision_)->type_name("REVISION");
    grant->add_option("--host", hosts_)->delimiter(',')->type_name("NAME");
    grant->add_option("-m,--message", message_)->type_name("TEXT");
    forbid_empty_option_values(root_);
  }
  // The error; "" if the words are accepted.
  std::string parse(const std::vector<std::string>& words) {
    std::vector<std::string> reversed = split_empty_option_values(words);
    std::ranges::reverse(reversed);
    try {
      root_.parse(reversed);
      return "";
    } catch (const CLI::ParseError& error) {
      return error.what();
    }
  }

  CLI::App root_;
  std::string user_, environment_, message_;
  std::optional<std::string> application_;
  std::optional<std::uint64_t> revision_;
  std::vector<std::string> hosts_;
};

TEST_F(EmptyValues, AreRefusedBecauseTheyCouldBeUnsetVariables) {
  EXPECT_EQ(parse({"grant", "li", "--environment", ""}),
            "--environment: the value is empty; if it is from a variable, check that the variable is set");
  for (const char* option : {"--server", "--revision", "--host"})
    EXPECT_THAT(parse({"grant", "li", option, ""}), testing::StartsWith(option));
  EXPECT_THAT(parse({"grant", ""}), testing::StartsWith("user: "));
}

TEST_F(EmptyValues, AreAcceptedForTextsAndWhereTheyHaveAMeaning) {
  EXPECT_EQ(parse({"grant", "li", "--message", "", "--application", ""}), "");
  EXPECT_EQ(application_, "");
}

TEST_F(EmptyValues, AreNotReplacedByTheNextWord) {
  EXPECT_THAT(parse({"grant", "--environment=", "li"}), testing::StartsWith("--environment: "));
  EXPECT_EQ(split_empty_option_values({"--a=", "--b=c", "d=", "--", "--e="}),
            (std::vector<std::string>{"--a", "", "--b=c", "d=", "--", "--e="}));
}

}  // namespace
}  // namespace cc::cli
