#include <gtest/gtest-spi.h>
#include <gtest/gtest.h>

#include "base/errors.h"
#include "base/test_errors.h"

namespace cc {
namespace {

TEST(ReasonMatcher, ComparesReasonAndValuesOfErrorsCausesAndTexts) {
  const Error error = errors::UnknownLogLevel{.text = "loud"};
  const Error wrapped = errors::Other{.text = error};
  for (const MessageArg& actual : {MessageArg(error), MessageArg(wrapped), MessageArg(error.message)}) {
    EXPECT_TRUE(HasReason("unknown_log_level").matches(actual));
    EXPECT_TRUE(HasReason("unknown_log_level", {{"text", "loud"}}).matches(actual));
    EXPECT_FALSE(HasReason("unknown_log_level", {{"text", "lou"}}).matches(actual));
    EXPECT_FALSE(HasReason("unknown_log_level", {{"context", "log.level"}}).matches(actual));
    EXPECT_FALSE(HasReason("did_you_mean").matches(actual));
  }
}

TEST(ReasonMatcher, FailsTheTestForAnUnknownReasonOrField) {
  EXPECT_NONFATAL_FAILURE(HasReason("no_such_reason").matches(""), "no_such_reason");
  EXPECT_NONFATAL_FAILURE(HasReason("did_you_mean", {{"nmae", "a"}}).matches(""), "nmae");
}

}  // namespace
}  // namespace cc
