// Formats JSON values as YAML or as indented JSON, for -o yaml and -o json.
#pragma once

#include <string>

#include <boost/json/value.hpp>

namespace cc::cli {

std::string to_yaml(const boost::json::value& value);         // ends with a newline
std::string to_pretty_json(const boost::json::value& value);  // indents by two spaces, ends with a newline

}  // namespace cc::cli
