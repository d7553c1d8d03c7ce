#include "base/error_json.h"

#include <string>

#include <boost/json.hpp>
#include <gtest/gtest.h>

#include "base/errors.h"

namespace cc {
namespace {

Error with_causes(int count) {
  Error error = errors::Other{.text = "first"};
  for (int i = 0; i < count; ++i)
    error = errors::Other{.text = error};
  return error;
}

TEST(ErrorJson, KeepsAllPartsOfAnError) {
  const Error sent = fail(with_causes(2).with_advice(errors::DidYouMean{.name = "x"}), R"({"line":1})").error();
  const Error got = error_from_json(error_to_json(sent)).value();
  EXPECT_EQ(got.code, sent.code);
  EXPECT_EQ(got.message, sent.message);
  EXPECT_EQ(got.details_json, sent.details_json);
  EXPECT_EQ(format_message(got, MessageLanguage::chinese), "first；您是否想输入“x”？");
  EXPECT_EQ(error_from_problem_json(error_to_problem_json(sent)).values, sent.values);
}

TEST(ErrorJson, KeepsOnlyTheMessageIfTheValuesAreTooDeepOrTooLarge) {
  for (const Error& sent : {with_causes(12), Error(errors::Other{.text = std::string(100'000, 'x')})}) {
    const Error got = error_from_json(error_to_json(sent)).value();
    EXPECT_EQ(got.reason, "");
    EXPECT_EQ(got.message, sent.message);
  }
}

TEST(ErrorJson, KeepsOnlyTheMessageIfRepeatedFieldsMultiplyTheSentence) {
  boost::json::value sent = boost::json::string(1000, 'x');
  for (int level = 0; level < 8; ++level)  // this sentence has its field three times
    sent = boost::json::object{{"reason", "template_key_not_single"}, {"values", boost::json::object{{"name", sent}}}};
  sent.as_object()["code"] = "invalid_argument";
  sent.as_object()["message"] = "short";
  EXPECT_EQ(format_message(error_from_json(sent).value(), MessageLanguage::chinese).size(), 5U);
}

TEST(ErrorJson, NeedsCodeAndMessage) {
  EXPECT_FALSE(error_from_json(boost::json::parse(R"({"message":"of a proxy"})")));
  EXPECT_FALSE(error_from_json(boost::json::parse("[]")));
}

}  // namespace
}  // namespace cc
