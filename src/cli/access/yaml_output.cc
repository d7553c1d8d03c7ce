#include "cli/access/yaml_output.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "base/text/table.h"
#include "documents/keys/nested_keys.h"

namespace cc::access_files {
namespace {

namespace json = boost::json;

// A mapping with collections in it, and a list of mappings, get several lines, so that a diff shows the changed part.
bool fits_on_line(const json::value& value, std::size_t indent) {
  constexpr std::size_t kMaxWidth = 100;
  if (!value.is_structured()) return true;
  const auto has_collection = [](const json::key_value_pair& member) { return member.value().is_structured(); };
  if (value.is_array() ? std::ranges::any_of(value.get_array(), &json::value::is_structured)
                       : std::ranges::any_of(value.get_object(), has_collection))
    return false;
  const std::size_t width = format_flow_yaml(value).size();
  return width == 2 || indent + width <= kMaxWidth;
}

// The first line continues the one that `out` ends with.
void write_block(const json::value& value, std::size_t indent, std::string& out) {
  bool is_first = true;
  const auto start_line = [&] {
    if (!std::exchange(is_first, false)) out.append(indent, ' ');
  };
  if (value.is_array()) {
    for (const json::value& item : value.get_array()) {
      start_line();
      out += "- ";
      if (fits_on_line(item, indent)) {
        out += format_flow_yaml(item) + "\n";
      } else {
        write_block(item, indent + 2, out);
      }
    }
    return;
  }
  for (const json::key_value_pair& member : value.get_object()) {
    start_line();
    out += format_flow_yaml(json::value(member.key())) + ":";
    if (fits_on_line(member.value(), indent + member.key().size())) {
      out += " " + format_flow_yaml(member.value()) + "\n";
    } else {
      out += "\n" + std::string(indent + 2, ' ');
      write_block(member.value(), indent + 2, out);
    }
  }
}

}  // namespace

std::string format_flow_yaml(const json::value& value) {
  if (value.is_string()) return escape_json_for_terminal(format_yaml_string(value.get_string()));
  if (value.is_double()) return fmt::format("{}", value.get_double());
  if (!value.is_structured()) return json::serialize(value);
  std::string items;
  const auto append = [&](const std::string& item) { items.append(items.empty() ? "" : ", ").append(item); };
  if (value.is_array()) {
    for (const json::value& item : value.get_array())
      append(format_flow_yaml(item));
    return "[" + items + "]";
  }
  for (const json::key_value_pair& member : value.get_object())
    append(format_flow_yaml(json::value(member.key())) + ": " + format_flow_yaml(member.value()));
  return "{" + items + "}";
}

std::string format_block_yaml(const json::object& members) {
  std::string out;
  write_block(members, 0, out);
  return out;
}

}  // namespace cc::access_files
