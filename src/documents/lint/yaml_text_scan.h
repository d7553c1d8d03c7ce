// Finds the ends of YAML scalars and collections. requires: a parser has accepted the document.
#pragma once

#include <cstddef>
#include <string_view>

#include "documents/formats/text_scan.h"

namespace cc::lint {

// Returns the offset after the block scalar whose | or > is at `pos`. If `indentation` is 0, the first line sets it.
std::size_t skip_block_scalar(std::string_view content, std::size_t pos, std::size_t indentation = 0);
// The position after the closing bracket of the [ or { at `pos`.
std::size_t find_flow_collection_end(std::string_view content, std::size_t pos);

// Bytes since the start of the line.
std::size_t column_at(std::string_view content, std::size_t pos);
// The start of the next line, or the end of the content.
std::size_t find_next_line(std::string_view content, std::size_t pos);

}  // namespace cc::lint
