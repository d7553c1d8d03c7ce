#include "cli/completion_engine.h"

#include <algorithm>

#include <CLI/CLI.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc::cli {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

class Complete : public testing::Test {
 protected:
  Complete() {
    root.fallthrough();
    root.add_option("--server", text)->type_name("URL")->group("Global options");
    root.add_option("-o,--output", text)->type_name("FORM")->group("Global options");
    CLI::App* get = root.add_subcommand("get", "Print the content; more");
    get->add_option("config", text)->type_name("CONFIG");
    get->add_option("--output-file", text, "Write here")->type_name("FILE");
    CLI::App* draft = root.add_subcommand("draft", "Edit content");
    CLI::App* save = draft->add_subcommand("save", "Save");
    save->add_option("config", text)->type_name("CONFIG");
    save->add_option("--format", text)->check(CLI::IsMember({"text"}))->type_name("FORMAT");
    save->add_flag("--dry-run", flag);
    draft->add_subcommand("show", "Show");
    root.add_subcommand("watch", "Watch")->add_option("what", texts)->type_name("CONFIG|PREFIX");
    root.add_subcommand("hidden", "Hidden")->group("");
  }

  std::vector<std::string> texts_for(const std::vector<std::string>& words) const {
    std::vector<std::string> out;
    for (const CompletionCandidate& candidate : compute_completions(root, words).candidates)
      out.push_back(candidate.text);
    return out;
  }
  CompletionResult::CandidateSource completion_source(const std::vector<std::string>& words) const {
    return compute_completions(root, words).candidate_source;
  }

  CLI::App root{"", "config-center"};
  std::string text;
  std::vector<std::string> texts;
  bool flag = false;
};

TEST_F(Complete, SuggestsCommandsExceptHiddenOnes) {
  EXPECT_THAT(texts_for({""}), ElementsAre("get", "draft", "watch"));
  EXPECT_THAT(texts_for({"d"}), ElementsAre("draft"));
  EXPECT_THAT(texts_for({"draft", "s"}), ElementsAre("save", "show"));
  EXPECT_THAT(texts_for({"nonsense", ""}), IsEmpty());
}

TEST_F(Complete, DescribesACommandByItsFirstSentence) {
  EXPECT_EQ(compute_completions(root, {"g"}).candidates.front().description, "Print the content");
}

TEST_F(Complete, SuggestsOptionsOfTheCommandAndGlobalOnes) {
  const auto offered = texts_for({"get", "--"});
  EXPECT_THAT(offered, Contains("--output-file"));
  EXPECT_THAT(offered, Contains("--server"));
  EXPECT_THAT(offered, Not(Contains("--dry-run")));
  EXPECT_THAT(texts_for({"draft", "save", "--d"}), ElementsAre("--dry-run"));
}

TEST_F(Complete, SuggestsTheValuesOfAnOption) {
  EXPECT_THAT(texts_for({"get", "-o", ""}), ElementsAre("table", "json", "yaml"));
  EXPECT_THAT(texts_for({"draft", "save", "--format", "t"}), ElementsAre("toml", "text"));
  EXPECT_EQ(completion_source({"get", "--output-file", ""}), CompletionResult::CandidateSource::files);
}

TEST_F(Complete, SuggestsAValueAfterAnEqualsSign) {
  const CompletionResult completion = compute_completions(root, {"draft", "save", "--format=t"});
  EXPECT_EQ(completion.option_prefix, "--format=");
  EXPECT_EQ(completion.partial_word, "t");
  EXPECT_THAT(texts_for({"draft", "save", "--format=t"}), ElementsAre("toml", "text"));
  EXPECT_EQ(completion_source({"get", "--output-file=a"}), CompletionResult::CandidateSource::files);
  EXPECT_THAT(texts_for({"get", "--nonsense=a"}), IsEmpty());
}

TEST_F(Complete, RequestsConfigKeysWhereTheyAreExpected) {
  EXPECT_EQ(completion_source({"get", ""}), CompletionResult::CandidateSource::config_addresses);
  EXPECT_EQ(completion_source({"get", "-o", "json", "dev/"}), CompletionResult::CandidateSource::config_addresses);
  EXPECT_EQ(completion_source({"draft", "save", "--dry-run", ""}), CompletionResult::CandidateSource::config_addresses);
  EXPECT_EQ(completion_source({"get", "dev/shop/default/a", ""}), CompletionResult::CandidateSource::none)
      << "get takes one key";
  EXPECT_EQ(completion_source({"watch", "dev/shop/", "dev/mail/", ""}),
            CompletionResult::CandidateSource::config_addresses)
      << "watch takes many";
}

TEST_F(Complete, FindsTheServerOnTheCommandLine) {
  EXPECT_EQ(compute_completions(root, {"--server", "http://a:1", "get", ""}).server, "http://a:1");
  EXPECT_EQ(compute_completions(root, {"get", "--server=http://b:2", ""}).server, "http://b:2");
  EXPECT_EQ(compute_completions(root, {"get", ""}).server, "");
}

TEST(NextSteps, StopAtTheNextSlash) {
  const std::vector<std::string> keys = {"dev/shop/default/a.yaml", "dev/shop/default/conf.d/b.yaml",
                                         "dev/shop/beijing/a.yaml", "dev/mail/default/a.yaml"};
  EXPECT_THAT(complete_path_segment("dev/", keys),
              ElementsAre(CompletionCandidate{"dev/mail/", ""}, CompletionCandidate{"dev/shop/", ""}));
  EXPECT_THAT(complete_path_segment("dev/s", keys), ElementsAre(CompletionCandidate{"dev/shop/", ""}));
  EXPECT_THAT(complete_path_segment("dev/shop/default/", keys),
              ElementsAre(CompletionCandidate{"dev/shop/default/a.yaml", ""},
                          CompletionCandidate{"dev/shop/default/conf.d/", ""}));
  EXPECT_THAT(complete_path_segment("prod/", keys), IsEmpty());
}

TEST(CompletionScripts, CallTheProgramAndRegisterThemselves) {
  for (const std::string_view script : {bash_completion_script(), zsh_completion_script()}) {
    EXPECT_THAT(std::string(script), HasSubstr("__complete"));
    EXPECT_THAT(std::string(script), HasSubstr(":files"));
  }
  EXPECT_THAT(std::string(bash_completion_script()), HasSubstr("complete -F _config_center config-center"));
  EXPECT_TRUE(zsh_completion_script().starts_with("#compdef config-center\n"));
}

}  // namespace
}  // namespace cc::cli
