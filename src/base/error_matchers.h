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
// Matches a text if it contains the catalog's English sentence for them. Values are compared as they are printed.
// The value "context" is what precedes the sentence and its colon. An unknown reason or field fails the test.
class HasReason {
 public:
  using is_gtest_matcher = void;

  struct Field {
    std::string_view name;
    ErrorValue value;
  };

  explicit HasReason(std::string_view reason, std::initializer_list<Field> fields = {});

  bool matches(const ErrorValue& actual) const { return matches_json(actual.json()); }

  bool MatchAndExplain(const ErrorValue& actual, std::ostream* explanation) const;
  void DescribeTo(std::ostream* out) const;
  void DescribeNegationTo(std::ostream* out) const;

 private:
  bool matches_json(const boost::json::value& value) const;
  bool matches_text(std::string_view text) const;

  std::string reason_;
  std::string pattern_;  // the sentence, with a wildcard for each field that may have any value
};

// The English sentence of an error or phrase, for comparing a whole text.
inline std::string english_message(const ErrorValue& error) {
  return format_message(error, ErrorLanguage::english);
}

}  // namespace cc
