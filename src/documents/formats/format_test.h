// For the tests of the checkers: the result as one string.
#pragma once

#include <string>
#include <string_view>

#include "base/test_errors.h"
#include "documents/formats/errors.h"
#include "documents/formats/format.h"

namespace cc {

inline std::string syntax_check_message(ConfigFormat format, std::string_view content) {
  const Result<> result = validate_syntax(format, content);
  return result ? "accepted" : result.error().message;
}

// Returns the expected syntax_check_message() for a document with this problem.
inline std::string syntax_error_message(std::size_t line, std::size_t column, const MessageArg& problem) {
  return english_message(errors::SyntaxError{.line = line, .column = column, .problem = problem});
}

inline std::string repeat(std::string_view text, std::size_t times) {
  std::string out;
  out.reserve(text.size() * times);
  for (std::size_t i = 0; i < times; ++i)
    out += text;
  return out;
}

}  // namespace cc
