#include "cli/option_advice.h"

#include <gmock/gmock.h>

namespace cc::cli {
namespace {

TEST(WithOptionAdvice, FollowsTheReasonInBothLanguages) {
  const Error sent =
      restore_error(Code::permission_denied, "change_request_required", {{"environment", "prod"}, {"needed", 1}});
  const Error advised = add_option_advice(sent);
  for (const ErrorLanguage language : {ErrorLanguage::english, ErrorLanguage::chinese}) {
    EXPECT_THAT(format_message(sent, language), testing::Not(testing::HasSubstr("--")));
    EXPECT_THAT(format_message(advised, language), testing::ContainsRegex("--change-request TITLE.*--emergency TEXT"));
  }
}

TEST(WithOptionAdvice, FollowsTheAdviceOfTheServer) {
  const Error sent =
      Error(Code::permission_denied, "no").with_advice(make_localized_message("propose_instead_advice", {}));
  EXPECT_THAT(add_option_advice(sent).message, testing::EndsWith("--change-request TITLE"));
}

TEST(WithOptionAdvice, IsAddedOnlyOnce) {
  const Error sent =
      Error(Code::permission_denied, "no").with_advice(make_localized_message("propose_instead_advice", {}));
  EXPECT_EQ(add_option_advice(add_option_advice(sent)).message, add_option_advice(sent).message);
}

TEST(WithOptionAdvice, LeavesOtherErrorsAlone) {
  EXPECT_EQ(add_option_advice({Code::permission_denied, "no"}).message, "no");
}

}  // namespace
}  // namespace cc::cli
