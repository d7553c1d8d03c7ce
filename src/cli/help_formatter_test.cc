#include "cli/help_formatter.h"

#include <CLI/CLI.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc::cli {
namespace {

using testing::HasSubstr;
using testing::Not;

TEST(Wrap, BreaksLinesOnlyBetweenWords) {
  EXPECT_EQ(wrap_text("one two three", 7), "one two\nthree");
  EXPECT_EQ(wrap_text("extraordinarily long", 7), "extraordinarily\nlong");
  EXPECT_EQ(wrap_text("short", 7), "short");
  EXPECT_EQ(wrap_text("", 7), "");
}

TEST(Wrap, BreaksChineseTextBetweenCharactersButNotBeforePunctuation) {
  EXPECT_EQ(wrap_text("配置的历史", 6), "配置的\n历史");
  EXPECT_EQ(wrap_text("配置，历史", 5), "配\n置，\n历史");
  EXPECT_EQ(wrap_text("使用 --file 给出", 11), "使用 --file\n给出");
  EXPECT_EQ(wrap_text("配置（YAML）", 9), "配置\n（YAML）");
}

TEST(HelpFormat, CollectsTheTextsToTranslate) {
  CLI::App app("Do it", "program");
  app.formatter(make_help_formatter());
  std::string key;
  app.add_option("--key", key, "The key")->group("Keys");
  app.add_subcommand("more", "Do more")
      ->footer("\nExamples:\n  program more --key a   with a comment\n  program more\n");
  EXPECT_THAT(collect_help_texts(app),
              testing::IsSupersetOf({"Do it", "The key", "Keys:", "Do more", "Examples:", "with a comment"}));
  EXPECT_THAT(collect_help_texts(app), Not(testing::Contains(HasSubstr("program more"))));
}

TEST(HelpFormat, ShowsTheCommandsOfTheProgramInTwoColumnsAndItsOptionsOnAnotherPage) {
  const CommandSpec daily[] = {{"first", nullptr, "One"}, {"second", nullptr, "Two"}, {"third", nullptr, "Three"}};
  const CommandGroup groups[] = {{"Daily", daily}};
  const ProgramSpec program{.description = "Do it", .quick_start = "Start here:\n  program first", .groups = groups};
  CLI::App app(program.description, "program");
  app.formatter(make_help_formatter(&program));
  app.add_flag("--loud");
  EXPECT_THAT(app.help(),
              testing::ContainsRegex("program first\n\nDaily:\n  first +One +third +Three\n  second +Two\n\n"));
  EXPECT_THAT(app.help(), Not(HasSubstr("--loud")));
  EXPECT_THAT(format_options_help(app), HasSubstr("--loud"));
}

TEST(HelpFormat, ShowsTheValuesOfOptionsWithoutTheirChecks) {
  CLI::App app("Do it", "program");
  std::string format, key;
  std::size_t number = 64;
  app.formatter(make_help_formatter());
  app.add_option("key", key, "The key")->required()->type_name("KEY");
  app.add_option("--format", format, "The format")->check(CLI::IsMember({"yaml", "json"}))->type_name("FORMAT");
  app.add_option("--number", number, "How many")->capture_default_str()->check(CLI::Range(1, 100))->type_name("N");
  app.add_option("--prefix", key, "Start of keys")->type_name("[key:]");
  const std::string help = app.help();
  EXPECT_THAT(help, HasSubstr("Usage: program [OPTIONS] KEY\n"));
  EXPECT_THAT(help, HasSubstr("--format FORMAT "));
  EXPECT_THAT(help, HasSubstr("--number N [64] "));
  EXPECT_THAT(help, HasSubstr("--prefix [key:] "));
  EXPECT_THAT(help, Not(HasSubstr("yaml")));
}

}  // namespace
}  // namespace cc::cli
