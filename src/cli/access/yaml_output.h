// YAML as people write it: what is short takes one line.
#pragma once

#include <string>

#include <boost/json/value.hpp>

namespace cc::access_files {

// Returns one line, such as {role: developer, environment: dev}.
std::string format_flow_yaml(const boost::json::value& value);
// Returns a document, which is empty for an empty object.
std::string format_block_yaml(const boost::json::object& members);

}  // namespace cc::access_files
