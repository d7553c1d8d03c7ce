// How YAML parsers read plain scalars (without quotation marks).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "documents/keys/tree_node.h"
#include "documents/lint/parser.h"

namespace cc::lint {

// A quick check whether parsers may differ. May return true when they agree.
bool might_parsers_disagree(std::string_view text) noexcept;

// Returns an ParserInterpretation::value. Two parsers that read the same value return the same text.
std::string interpret_plain_scalar(const ParserSpec& parser, std::string_view text);

// The scalar as this parser reads it, for parse_document_tree(). Dates are strings.
TreeNodePtr make_scalar_node(const ParserSpec& parser, std::string_view text, std::uint64_t position);

// Whether interpret_plain_scalar() gives the same for both parsers, for every text.
bool have_same_scalar_rules(const ParserSpec& a, const ParserSpec& b);

}  // namespace cc::lint
