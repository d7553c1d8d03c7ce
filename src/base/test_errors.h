// Lets tests name an error by its reason, so that rewording an errors.toml does not break them.
#pragma once

#include <initializer_list>
#include <ostream>
#include <string>
#include <string_view>

#include "base/error.h"

namespace cc {

// Matches an error if it, or one of its causes or phrases, has the reason and the given values:
//
//   EXPECT_THAT(result.error(), HasReason("config_not_found", {{"key", "dev/shop/default/a"}}));
//
// Also matches a string that contains the corresponding English message. Values are compared in their rendered form.
// The field "context" matches the prefix added by with_context(). An unknown reason or field fails the test.
class HasReason {
 public:
  using is_gtest_matcher = void;

  struct Field {
    std::string_view name;
    MessageArg value;
  };

  explicit HasReason(std::string_view reason, std::initializer_list<Field> fields = {});

  bool matches(const MessageArg& actual) const { return matches_json(actual.json()); }

  bool MatchAndExplain(const MessageArg& actual, std::ostream* explanation) const;
  void DescribeTo(std::ostream* out) const;
  void DescribeNegationTo(std::ostream* out) const;

 private:
  bool matches_json(const boost::json::value& value) const;
  bool matches_text(std::string_view text) const;

  std::string reason_;
  std::string pattern_;  // The English message, with a wildcard for each unspecified field.
};

// Renders an error or phrase in English, for tests that compare a whole string.
inline std::string english_message(const MessageArg& error) {
  return format_message(error, MessageLanguage::english);
}

}  // namespace cc
