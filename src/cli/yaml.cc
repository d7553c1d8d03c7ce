#include "cli/yaml.h"

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/table.h"
#include "documents/keys/nested_keys.h"

namespace cc::cli {
namespace {

namespace json = boost::json;

std::string scalar(const json::value& value) {
  if (value.is_string()) return yaml_string(value.get_string());
  if (value.is_object()) return "{}";
  if (value.is_array()) return "[]";
  // 1.5, not 1.5E0.
  return value.is_double() ? fmt::format("{}", value.get_double()) : json::serialize(value);
}

bool is_nested(const json::value& value) {
  return (value.is_object() && !value.get_object().empty()) || (value.is_array() && !value.get_array().empty());
}

void write_yaml(const json::value& value, std::size_t indent, bool after_dash, std::string& out) {
  if (!is_nested(value)) {
    out += scalar(value) + "\n";
    return;
  }
  bool first = after_dash;
  const auto margin = [&] {
    if (!first) out.append(indent, ' ');
    first = false;
  };
  if (value.is_array()) {
    for (const json::value& each : value.get_array()) {
      margin();
      out += "- ";
      write_yaml(each, indent + 2, true, out);
    }
    return;
  }
  for (const auto& [name, each] : value.get_object()) {
    margin();
    out += scalar(json::value(name)) + ":";
    if (is_nested(each)) {
      out += "\n";
      write_yaml(each, indent + 2, false, out);
    } else {
      out += " " + scalar(each) + "\n";
    }
  }
}

void write_json(const json::value& value, std::size_t indent, std::string& out) {
  if (!is_nested(value)) {
    out += value.is_string() ? json::serialize(value) : scalar(value);
    return;
  }
  const bool object = value.is_object();
  out += object ? "{" : "[";
  bool first = true;
  const auto next = [&] {
    out += first ? "\n" : ",\n";
    out.append(indent + 2, ' ');
    first = false;
  };
  if (object) {
    for (const auto& [name, each] : value.get_object()) {
      next();
      out += json::serialize(name) + ": ";
      write_json(each, indent + 2, out);
    }
  } else {
    for (const json::value& each : value.get_array()) {
      next();
      write_json(each, indent + 2, out);
    }
  }
  out += "\n" + std::string(indent, ' ') + (object ? "}" : "]");
}

}  // namespace

std::string to_yaml(const json::value& value) {
  std::string out;
  write_yaml(value, 0, false, out);
  return escape_json_for_terminal(out);  // only a quoted text can contain characters to escape
}

std::string to_pretty_json(const json::value& value) {
  std::string out;
  write_json(value, 0, out);
  return escape_json_for_terminal(out) + "\n";
}

}  // namespace cc::cli
