#include "cli/option_advice.h"

#include <gmock/gmock.h>

namespace cc::cli {
namespace {

TEST(WithOptionAdvice, FollowsTheReasonInBothLanguages) {
  const Error sent =
      error_from_fields(Code::permission_denied, "review_required", {{"environment", "prod"}, {"needed", 1}});
  const Error advised = with_cli_flag_hint(sent);
  for (const MessageLanguage language : {MessageLanguage::english, MessageLanguage::chinese}) {
    EXPECT_THAT(format_message(sent, language), testing::Not(testing::HasSubstr("--")));
    EXPECT_THAT(format_message(advised, language), testing::ContainsRegex("--change-request TITLE.*--emergency TEXT"));
  }
}

TEST(WithOptionAdvice, FollowsTheAdviceOfTheServer) {
  const Error sent =
      Error(Code::permission_denied, "no").with_advice(make_localized_message("propose_instead_advice", {}));
  EXPECT_THAT(with_cli_flag_hint(sent).message, testing::EndsWith("--change-request TITLE"));
}

TEST(WithOptionAdvice, IsAddedOnlyOnce) {
  const Error sent =
      Error(Code::permission_denied, "no").with_advice(make_localized_message("propose_instead_advice", {}));
  EXPECT_EQ(with_cli_flag_hint(with_cli_flag_hint(sent)).message, with_cli_flag_hint(sent).message);
}

TEST(WithOptionAdvice, LeavesOtherErrorsAlone) {
  EXPECT_EQ(with_cli_flag_hint({Code::permission_denied, "no"}).message, "no");
}

}  // namespace
}  // namespace cc::cli
