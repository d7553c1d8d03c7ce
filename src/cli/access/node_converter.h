// Converts a parsed document to JSON.
#pragma once

#include <functional>
#include <string_view>

#include "cli/access/record.h"
#include "documents/formats/document.h"

namespace cc::access_files {

using ReportNode = std::function<void(const DocumentNode& node, const MessageArg& problem)>;

// Returns `node` as JSON, and reports where it violates `schema`, which is empty or a part of a file_schema(). The
// schema decides the type of a scalar, so the name 007 stays that text. Messages call the node `name`.
json::value convert_node(const DocumentNode& node, const json::object& schema, std::string_view name,
                         const ReportNode& report);

}  // namespace cc::access_files
