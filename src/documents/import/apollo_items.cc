#include "documents/import/apollo_items.h"

#include <algorithm>
#include <map>
#include <utility>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "documents/keys/properties_text.h"

namespace cc {
namespace {

std::string text_member(const boost::json::object& item, std::string_view name) {
  const boost::json::value* const value = item.if_contains(name);
  return value != nullptr && value->is_string() ? std::string(value->get_string()) : std::string();
}

void append_comment(std::string& out, std::string_view comment) {
  for (const std::string_view line : split(comment, '\n')) {
    const std::string_view text = trim(line);
    if (!text.empty() && text.front() != '#' && text.front() != '!') out += "# ";
    out += text;
    out += '\n';
  }
}

}  // namespace

std::string apollo_items_to_properties(const std::vector<ApolloItem>& items) {
  std::string out;
  for (const auto& [key, value, comment] : items) {
    if (key.empty() || !trim(comment).empty()) append_comment(out, comment);
    if (!key.empty()) out += format_property_line(key, value);
  }
  return out;
}

std::vector<ApolloItem> merge_apollo_comments(const std::vector<ApolloItem>& edited,
                                              const std::vector<ApolloItem>& released) {
  std::map<std::string, std::vector<ApolloItem>> blocks;  // each released item, after the lines above it
  for (const ApolloItem& item : released)
    blocks[item.key] = {item};
  std::vector<ApolloItem> lines;
  for (const ApolloItem& item : edited) {
    if (item.key.empty()) {
      lines.push_back(item);
    } else if (const auto block = blocks.find(item.key); block != blocks.end()) {
      block->second.back().comment = item.comment;
      block->second.insert(block->second.begin(), lines.begin(), lines.end());
      lines.clear();
    }
  }
  std::vector<ApolloItem> out;
  for (const ApolloItem& item : released)
    out.insert(out.end(), blocks[item.key].begin(), blocks[item.key].end());
  out.insert(out.end(), lines.begin(), lines.end());
  return out;
}

std::optional<std::vector<ApolloItem>> parse_apollo_items(std::string_view json) {
  boost::system::error_code error;
  const boost::json::value parsed = boost::json::parse(json, error);
  if (error || !parsed.is_array()) return std::nullopt;
  std::multimap<std::int64_t, ApolloItem> numbered;
  for (const boost::json::value& element : parsed.get_array()) {
    const boost::json::object* const item = element.if_object();
    const boost::json::value* const line = item != nullptr ? item->if_contains("lineNum") : nullptr;
    if (line == nullptr || !line->is_int64() || !item->contains("key")) return std::nullopt;
    numbered.emplace(line->get_int64(), ApolloItem{.key = text_member(*item, "key"),
                                                   .value = text_member(*item, "value"),
                                                   .comment = text_member(*item, "comment")});
  }
  std::vector<ApolloItem> items;
  for (auto& [line, item] : numbered)
    items.push_back(std::move(item));
  return items;
}

std::string convert_apollo_export(std::string_view file_name, std::string content) {
  const auto items = parse_apollo_items(content);
  if (!items) return content;
  if (file_name.ends_with(".properties")) return apollo_items_to_properties(*items);
  const auto text = std::ranges::find(*items, "content", &ApolloItem::key);
  return text == items->end() ? content : text->value;
}

}  // namespace cc
