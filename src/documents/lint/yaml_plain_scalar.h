// How YAML parsers read plain scalars (without quotation marks).
#pragma once

#include <string>
#include <string_view>

#include "documents/formats/scalars.h"
#include "documents/lint/parser.h"

namespace cc::lint {

// A quick check whether parsers may differ. May return true when they agree.
bool might_parsers_disagree(std::string_view text) noexcept;

// Returns an ParserInterpretation::value. Two parsers that read the same value return the same text.
std::string interpret_plain_scalar(const ParserSpec& parser, std::string_view text);

// The scalar as this parser reads it, for parse_document(). Dates are strings.
Scalar resolve_scalar_as(const ParserSpec& parser, std::string_view text);

// Whether interpret_plain_scalar() gives the same for both parsers, for every text.
bool have_same_scalar_rules(const ParserSpec& a, const ParserSpec& b);

}  // namespace cc::lint
