// The values of a config as the parsers of its application read them. Internal to this directory.
#pragma once

#include <functional>
#include <string_view>

#include "documents/formats/document.h"
#include "documents/lint/parser.h"

namespace cc::schema {

// Calls `visit` with the tree of each of `parsers`, until it returns false. Skips parsers that are known to get the
// same tree. Only unquoted scalars of YAML differ; without a YAML parser, `fallback` types them.
// Makes no calls for invalid content.
void for_each_parse_tree(ConfigFormat format, std::string_view content, const lint::ParserSpecs& parsers,
                         const ScalarResolver& fallback, const std::function<bool(const Document&)>& visit);

}  // namespace cc::schema
