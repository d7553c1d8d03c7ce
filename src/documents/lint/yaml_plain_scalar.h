// How YAML parsers read plain scalars (without quotation marks).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "documents/keys/flat_tree.h"
#include "documents/lint/reader.h"

namespace cc::lint {

// A quick check whether parsers may differ. May return true when they agree.
bool may_differ(std::string_view text) noexcept;

// Returns a value of Reading::reads. Two parsers that read the same value return the same text.
std::string read_plain(const Reader& reader, std::string_view text);

// The scalar as this parser reads it, for read_tree(). Dates are texts.
TreePtr node_as_read_by(const Reader& reader, std::string_view text, std::uint64_t place);

// Whether read_plain() gives the same for both parsers, for every text.
bool read_plain_alike(const Reader& one, const Reader& other);

}  // namespace cc::lint
