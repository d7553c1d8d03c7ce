#include "base/check.h"

#include <csignal>
#include <cstdio>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/log.h"

namespace cc {
namespace {

using testing::AllOf;
using testing::HasSubstr;

TEST(Check, EvaluatesTheConditionOnceAndNoValueIfItHolds) {
  int conditions = 0, values = 0;
  CHECK(++conditions == 1, ++values);
  EXPECT_EQ(conditions, 1);
  EXPECT_EQ(values, 0);
}

TEST(CheckDeathTest, LogsTheConditionItsValuesAndItsPlaceAndAborts) {
  const int index = 7, applied = 5;
  const std::string node = "n2";
  EXPECT_EXIT(CHECK(index == applied + 1, index, applied, node), testing::KilledBySignal(SIGABRT),
              AllOf(HasSubstr("index == applied + 1"), HasSubstr("index, applied, node = 7, 5, n2"),
                    HasSubstr("check_test.cc:")));
}

TEST(CheckDeathTest, WritesItsLineAlsoIfTheLogIsOffAndBuffered) {
  const auto fail_quietly = [](bool holds) {
    static char buffer[4096];
    std::setvbuf(stderr, buffer, _IOFBF, sizeof buffer);  // abort() does not flush it
    set_log_level(LogLevel::off);
    CHECK(holds);
  };
  EXPECT_DEATH(fail_quietly(false), "an invariant does not hold.*holds");
}

}  // namespace
}  // namespace cc
