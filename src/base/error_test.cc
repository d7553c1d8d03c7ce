#include "base/error.h"

#include <vector>

#include <gtest/gtest.h>

#include "base/errors.h"

namespace cc {
namespace {

TEST(Error, KeepsItsReasonWhenContextAndAdviceAreAdded) {
  const Error error =
      Error(errors::Other{.text = "x"}).with_context("a.yaml").with_advice(errors::DidYouMean{.name = "y"});
  EXPECT_TRUE(error.is<errors::Other>());
  EXPECT_EQ(error.message, "a.yaml: x; did you mean \"y\"?");
  EXPECT_EQ(format_message(error, MessageLanguage::english), error.message);
  EXPECT_EQ(format_message(error, MessageLanguage::chinese), "a.yaml：x；您是否想输入“y”？");
}

TEST(Error, WritesListsAndCausesInTheSameLanguage) {
  const Error cause = errors::Other{.text = std::vector{1, 2}};
  const Error error = errors::Other{.text = cause};
  EXPECT_EQ(error.message, "1, 2");
  EXPECT_EQ(format_message(error, MessageLanguage::chinese), "1、2");
}

TEST(Error, MakesTheTextOfAUserPrintableAndShort) {
  EXPECT_EQ(format_message(errors::DidYouMean{.name = "a\"\n"}, MessageLanguage::english),
            R"(; did you mean "a\"\x0A"?)");
  EXPECT_LT(format_message(errors::DidYouMean{.name = std::string(1000, 'a')}, MessageLanguage::english).size(), 110U);
}

TEST(Error, AValueIsNeverReadAsAField) {
  EXPECT_EQ(Error(errors::Other{.text = "{text} {"}).message, "{text} {");
}

TEST(Error, ShowsTheMessageOfAReleaseWithOtherReasonsOrValues) {
  const Error newer = error_from_fields(Code::conflict, "of_a_newer_release", {{"text", "x"}}, "its message");
  EXPECT_EQ(format_message(newer, MessageLanguage::chinese), "its message");
  const Error other = error_from_fields(Code::conflict, "other", {{"renamed", "x"}}, "its message");
  EXPECT_EQ(format_message(other, MessageLanguage::chinese), "its message");
  EXPECT_EQ(Error(errors::Other{.text = other}).message, "its message") << "also as the cause of another error";
}

TEST(Error, AStoredErrorGetsTheSentenceOfThisRelease) {
  EXPECT_EQ(error_from_fields(Code::conflict, "other", {{"text", "x"}}).message, "x");
}

}  // namespace
}  // namespace cc
