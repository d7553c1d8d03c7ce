#include "cli/option_advice.h"

#include <CLI/CLI.hpp>
#include <gmock/gmock.h>

#include "base/errors.h"

namespace cc::cli {
namespace {

class WithOneAdvice : public testing::Test {
 protected:
  static Error review_required() {
    return error_from_fields(Code::permission_denied, "review_required", {{"environment", "prod"}, {"needed", 1}});
  }
  static Error denial() {
    return error_from_fields(Code::permission_denied, "user_missing_permission",
                             {{"name", "li"}, {"action", "publish"}, {"role", "publisher"}});
  }
  std::string shown(const Error& error) const { return with_one_advice(error, context_).message; }

  CLI::App command_;
  AdviceContext context_{.command = &command_};
};

TEST_F(WithOneAdvice, NamesOneOptionInBothLanguages) {
  command_.add_flag("--change-request");
  command_.add_flag("--emergency");
  for (const MessageLanguage language : {MessageLanguage::english, MessageLanguage::chinese}) {
    EXPECT_THAT(format_message(review_required(), language), testing::Not(testing::HasSubstr("--")));
    const std::string text = format_message(with_one_advice(review_required(), context_), language);
    EXPECT_THAT(text, testing::EndsWith("--change-request TITLE"));
    EXPECT_THAT(text, testing::Not(testing::HasSubstr("--emergency")));
  }
}

TEST_F(WithOneAdvice, NamesNoOptionThatTheCommandLacks) {
  EXPECT_EQ(shown(review_required()), review_required().message);
}

TEST_F(WithOneAdvice, KeepsOnlyTheLastRemedy) {
  command_.add_flag("--change-request");
  Error error = denial().with_advice(make_localized_message("propose_instead_advice", {}));
  EXPECT_EQ(shown(error), "li may not publish. To request approval, add --change-request TITLE");
  EXPECT_EQ(shown(std::move(error).with_advice(errors::DidYouMean{.name = "prod/shop"})),
            R"(li may not publish; did you mean "prod/shop"?)");
}

TEST_F(WithOneAdvice, RewordsCausesAndKeepsDetails) {
  command_.add_flag("--change-request");
  EXPECT_EQ(shown(errors::Other{.text = review_required().with_context("shop").with_advice("\nand 2 more")}),
            "shop: changes in prod need 1 approval. To request approval, add --change-request TITLE\nand 2 more");
}

TEST_F(WithOneAdvice, AsksForAServerOnlyIfNoneWasChosen) {
  const Error refused =
      error_from_fields(Code::unavailable, "server_connection_failed",
                        {{"operation", "connect to"}, {"url", "http://a"}, {"cause", "refused"}, {"remedy", "check"}});
  EXPECT_EQ(shown(refused), refused.message);
  context_.unchosen_server_url = [] { return "http://a"; };
  EXPECT_EQ(shown(refused),
            "cannot connect to http://a: refused. That is the default server; name yours with --server URL");
}

TEST_F(WithOneAdvice, LeavesOtherErrorsAlone) {
  EXPECT_EQ(shown({Code::permission_denied, "no"}), "no");
  EXPECT_EQ(shown(denial()), denial().message);
}

}  // namespace
}  // namespace cc::cli
