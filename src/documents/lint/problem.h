// The result of a check: a problem, with what each parser reads.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/object.hpp>

#include "base/error.h"

namespace cc::lint {

enum class Severity { note, warning, error };  // a note does not change the verdict; an error rejects the document
std::string_view to_string(Severity severity) noexcept;

struct ParserInterpretation {
  std::vector<std::string> parser_names;  // "Spring Boot"
  std::string value;                      // a literal, such as `420` or `"0644"`, or one of the constants below
};

// These strings are part of the API and must not change. rule.cc has a localized message for each.
inline constexpr const char* kParsedAsInvalid = "refused";
inline constexpr const char* kParsedAsDate = "a date";
inline constexpr const char* kParsedAsDifferentDate = "another date";
inline constexpr const char* kParsedAsLargeNumber = "a large number";
inline constexpr const char* kParsedAsOctal = "octal";
inline constexpr const char* kParsedAsEmpty = "empty";
inline constexpr const char* kParsedAsDuplicateKey = "the last one counts";

struct Replacement {
  std::size_t offset = 0, size = 0;  // in bytes of the content
  std::string text;
};

struct Problem {
  Severity severity = Severity::warning;
  std::string_view code;   // identifies the rule: "yaml-octal"
  std::size_t offset = 0;  // in bytes of the content
  std::string message;     // what is wrong, what each parser reads, and what to do
  std::vector<ParserInterpretation> interpretations{};
  std::string suggestion{};                             // how to write it so that all parsers agree; may be empty
  std::optional<Replacement> fix{};                     // the suggestion as an edit, if it is unambiguous
  std::size_t line = 1, column = 1;                     // from 1, columns in code points
  std::string line_text{};                              // the line; shortened to the part around the column
  std::optional<LocalizedMessage> localized_message{};  // the translatable form of `message`
};

// Code of a syntax error.
inline constexpr std::string_view kSyntaxErrorCode = "syntax";

// Returns the message for embedding in an Error. It is translatable if `localized_message` is set.
MessageArg to_error_value(const Problem& problem);

// Appends " (<remark>)" to the message.
void append_to_message(Problem& problem, const LocalizedMessage& remark);

// {"severity","code","line","column","text","message","readings":[{"parsers","reads"}],"write","fixable"}
boost::json::object to_json(const Problem& problem);

}  // namespace cc::lint
