// A regular expression of a schema. With RE2, the time for matching is proportional to the text for every expression.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"

namespace re2 {
class RE2;
}

namespace cc::schema {

class Pattern {
 public:
  // Returns invalid_argument for syntax that RE2 does not support, such as (?=…) and \1, and for expressions that need
  // too much memory.
  static Result<Pattern> parse(std::string_view text);

  bool matches(std::string_view text) const;
  std::size_t program_size() const;                  // instructions; the time for parse() is proportional to it
  const std::string& text() const { return text_; }  // as written in the schema

 private:
  explicit Pattern(std::string_view text) : text_(text) {}

  std::string text_;
  std::shared_ptr<const re2::RE2> regex_;
  std::size_t min_length_ = 0, max_length_ = SIZE_MAX;  // In code points, if `regex_` leaves that to them.
};

}  // namespace cc::schema
