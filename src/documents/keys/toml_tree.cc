// TOML as a tree.
#include <fmt/format.h>

#include "documents/formats/toml.h"
#include "documents/keys/tree_node.h"

namespace cc {
namespace {

std::string format_toml_date(const toml::date& date) {
  return fmt::format("{:04}-{:02}-{:02}", date.year, date.month, date.day);
}

std::string format_toml_time(const toml::time& time) {
  std::string out = fmt::format("{:02}:{:02}:{:02}", time.hour, time.minute, time.second);
  if (time.nanosecond == 0) return out;
  out += fmt::format(".{:09}", time.nanosecond);
  out.erase(out.find_last_not_of('0') + 1);
  return out;
}

std::string format_toml_date_time(const toml::date_time& value) {
  std::string out = format_toml_date(value.date) + "T" + format_toml_time(value.time);
  if (!value.offset) return out;
  const int minutes = value.offset->minutes;
  if (minutes == 0) return out + "Z";
  return out + fmt::format("{}{:02}:{:02}", minutes < 0 ? '-' : '+', std::abs(minutes) / 60, std::abs(minutes) % 60);
}

// Positions are converted to offsets only on request, because the conversion is slow.
std::uint64_t pack_toml_position(const toml::source_region& region) {
  return std::uint64_t{region.begin.line} << 32 | region.begin.column;
}

TreeNodePtr convert_toml_node(const toml::node& node);

TreeNode convert_toml_array(const toml::array& array) {
  TreeNode out{.kind = TreeNodeKind::list, .source_position = pack_toml_position(array.source())};
  for (const toml::node& item : array)
    out.children.emplace_back(nullptr, convert_toml_node(item));
  return out;
}

TreeNode convert_toml_table(const toml::table& table) {
  TreeNode out{.kind = TreeNodeKind::map, .source_position = pack_toml_position(table.source())};
  for (const auto& [key, value] : members_in_source_order(table))
    out.children.emplace_back(make_string_node(std::string(key->str()), pack_toml_position(key->source())),
                              convert_toml_node(*value));
  return out;
}

TreeNodePtr convert_toml_node(const toml::node& node) {
  if (const auto* table = node.as_table()) return std::make_shared<const TreeNode>(convert_toml_table(*table));
  if (const auto* array = node.as_array()) return std::make_shared<const TreeNode>(convert_toml_array(*array));
  const std::uint64_t position = pack_toml_position(node.source());
  if (const auto* text = node.as_string()) return make_string_node(text->get(), position);
  if (const auto* number = node.as_integer()) return make_number_or_bool_node(std::to_string(number->get()), position);
  if (const auto* number = node.as_floating_point())
    return make_number_or_bool_node(format_java_double(number->get()), position);
  if (const auto* flag = node.as_boolean()) return make_number_or_bool_node(flag->get() ? "true" : "false", position);
  const auto make_time_node = [&](const std::string& text) { return make_string_node(text, position, text); };
  if (const auto* date = node.as_date()) return make_time_node(format_toml_date(date->get()));
  if (const auto* time = node.as_time()) return make_time_node(format_toml_time(time->get()));
  if (const auto* date_time = node.as_date_time()) return make_time_node(format_toml_date_time(date_time->get()));
  return make_null_node(position);
}

}  // namespace

TreeNodePtr parse_toml_tree(std::string_view content) {
  const toml::parse_result parsed = toml::parse(content);
  return parsed ? convert_toml_node(parsed.table()) : nullptr;
}

}  // namespace cc
