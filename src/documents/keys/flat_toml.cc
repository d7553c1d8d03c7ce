// TOML as a tree.
#include <fmt/format.h>

#include "documents/formats/toml.h"
#include "documents/keys/flat_tree.h"

namespace cc {
namespace {

std::string date_text(const toml::date& date) {
  return fmt::format("{:04}-{:02}-{:02}", date.year, date.month, date.day);
}

std::string time_text(const toml::time& time) {
  std::string out = fmt::format("{:02}:{:02}:{:02}", time.hour, time.minute, time.second);
  if (time.nanosecond == 0) return out;
  out += fmt::format(".{:09}", time.nanosecond);
  out.erase(out.find_last_not_of('0') + 1);
  return out;
}

std::string date_time_text(const toml::date_time& value) {
  std::string out = date_text(value.date) + "T" + time_text(value.time);
  if (!value.offset) return out;
  const int minutes = value.offset->minutes;
  if (minutes == 0) return out + "Z";
  return out + fmt::format("{}{:02}:{:02}", minutes < 0 ? '-' : '+', std::abs(minutes) / 60, std::abs(minutes) % 60);
}

// Positions are converted to offsets only on request, because the conversion is slow.
std::uint64_t place_of_toml(const toml::source_region& region) {
  return std::uint64_t{region.begin.line} << 32 | region.begin.column;
}

TreePtr tree_of(const toml::node& node);

TreeNode list_of(const toml::array& array) {
  TreeNode out{.kind = TreeKind::list, .place = place_of_toml(array.source())};
  for (const toml::node& item : array)
    out.items.emplace_back(nullptr, tree_of(item));
  return out;
}

TreeNode map_of(const toml::table& table) {
  TreeNode out{.kind = TreeKind::map, .place = place_of_toml(table.source())};
  for (const auto& [key, value] : members_in_order(table))
    out.items.emplace_back(text_node(std::string(key->str()), place_of_toml(key->source())), tree_of(*value));
  return out;
}

TreePtr tree_of(const toml::node& node) {
  if (const auto* table = node.as_table()) return std::make_shared<const TreeNode>(map_of(*table));
  if (const auto* array = node.as_array()) return std::make_shared<const TreeNode>(list_of(*array));
  const std::uint64_t place = place_of_toml(node.source());
  if (const auto* text = node.as_string()) return text_node(text->get(), place);
  if (const auto* number = node.as_integer()) return value_node(std::to_string(number->get()), place);
  if (const auto* number = node.as_floating_point()) return value_node(java_double(number->get()), place);
  if (const auto* flag = node.as_boolean()) return value_node(flag->get() ? "true" : "false", place);
  const auto moment = [&](const std::string& text) { return text_node(text, place, text); };
  if (const auto* date = node.as_date()) return moment(date_text(date->get()));
  if (const auto* time = node.as_time()) return moment(time_text(time->get()));
  if (const auto* both = node.as_date_time()) return moment(date_time_text(both->get()));
  return null_node(place);
}

}  // namespace

TreePtr toml_tree(std::string_view content) {
  const toml::parse_result parsed = toml::parse(content);
  return parsed ? tree_of(parsed.table()) : nullptr;
}

}  // namespace cc
