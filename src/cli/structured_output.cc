#include "cli/structured_output.h"

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/table.h"
#include "documents/keys/nested_keys.h"

namespace cc::cli {
namespace {

namespace json = boost::json;

std::string format_scalar(const json::value& value) {
  if (value.is_string()) return format_yaml_string(value.get_string());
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
    out += format_scalar(value) + "\n";
    return;
  }
  bool first = after_dash;
  const auto write_indent = [&] {
    if (!first) out.append(indent, ' ');
    first = false;
  };
  if (value.is_array()) {
    for (const json::value& child : value.get_array()) {
      write_indent();
      out += "- ";
      write_yaml(child, indent + 2, true, out);
    }
    return;
  }
  for (const auto& [name, child] : value.get_object()) {
    write_indent();
    out += format_scalar(json::value(name)) + ":";
    if (is_nested(child)) {
      out += "\n";
      write_yaml(child, indent + 2, false, out);
    } else {
      out += " " + format_scalar(child) + "\n";
    }
  }
}

void write_json(const json::value& value, std::size_t indent, std::string& out) {
  if (!is_nested(value)) {
    out += value.is_string() ? json::serialize(value) : format_scalar(value);
    return;
  }
  const bool is_object = value.is_object();
  out += is_object ? "{" : "[";
  bool first = true;
  const auto begin_element = [&] {
    out += first ? "\n" : ",\n";
    out.append(indent + 2, ' ');
    first = false;
  };
  if (is_object) {
    for (const auto& [name, child] : value.get_object()) {
      begin_element();
      out += json::serialize(name) + ": ";
      write_json(child, indent + 2, out);
    }
  } else {
    for (const json::value& child : value.get_array()) {
      begin_element();
      write_json(child, indent + 2, out);
    }
  }
  out += "\n" + std::string(indent, ' ') + (is_object ? "}" : "]");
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
