#include "documents/lint/yaml_structure.h"

#include <algorithm>
#include <utility>

#include "documents/lint/yaml_text_scan.h"

namespace cc::lint {
namespace {

const Rule kNotIndented{
    "yaml-not-indented", errors::LintNotIndented{}, errors::FixIndentOrColon{}, {}, Severity::error};
const Rule kNestedOnLine{
    "yaml-nested-on-line", errors::LintNestedOnLine{}, errors::FixQuoteOrNextLine{}, {}, Severity::error};

bool is_first_on_line(std::string_view content, std::size_t at) {
  const std::size_t before = content.substr(0, at).find_last_not_of(' ');
  return before == std::string_view::npos || content[before] == '\n' || content[before] == '\r';
}

// If the line has only anchors, tags and a comment from `at` on: the first character of the next line that is not
// blank. Otherwise `at`.
std::size_t skip_line_of_properties(std::string_view content, std::size_t at) {
  std::size_t next = at;
  while (next < content.size() && (content[next] == '&' || content[next] == '!'))
    next = content.find_first_not_of(" \t", content.find_first_of(" \t\r\n", next));
  if (next < content.size() && !std::string_view("#\r\n").contains(content[next])) return at;
  return std::min(content.find_first_not_of(" \t\r\n", next_line(content, next)), content.size());
}

// The first key or dash of the block collection at `at`.
std::size_t first_entry(std::string_view content, std::size_t at) {
  for (std::size_t next = 0; (next = skip_line_of_properties(content, at)) != at;)
    at = next;
  return at;
}

}  // namespace

void YamlStructureLint::node(const YamlNode& node, bool has_properties) {
  if (node.offset != current_) previous_ = std::exchange(current_, node.offset);
  const bool is_map = node.kind == YamlNode::Kind::map;
  if (!open_.empty() && !open_.back().is_flow) {
    node.is_key ? block_key(node, has_properties) : block_value(node, has_properties);
  } else if (!open_.empty() && open_.back().is_map && is_map && !node.is_key &&
             !content_.substr(skip_properties(content_, node.offset)).starts_with('{')) {
    problems_.add(kNestedOnLine, node.offset);  // {a: : b}
  }
  if (!is_map && node.kind != YamlNode::Kind::list) return;
  const std::size_t column = node.is_in_flow ? 0 : column_of(content_, first_entry(content_, node.offset));
  open_.push_back({.is_map = is_map, .is_flow = node.is_in_flow, .column = column});
}

void YamlStructureLint::block_key(const YamlNode& node, bool has_properties) {
  Open& map = open_.back();
  map.has_omitted_key = node.kind == YamlNode::Kind::null && content_.substr(node.offset).starts_with(':') &&
                        !content_.substr(previous_, node.offset - previous_).contains('?');
  if (has_properties && is_first_on_line(content_, node.offset) && column_of(content_, node.offset) <= map.column &&
      skip_line_of_properties(content_, node.offset) != node.offset)
    problems_.add(kNotIndented, node.offset);
}

void YamlStructureLint::block_value(const YamlNode& node, bool has_properties) {
  const Open& around = open_.back();
  const bool is_block = !node.is_in_flow && (node.kind == YamlNode::Kind::list || node.kind == YamlNode::Kind::map);
  if (is_block && around.has_omitted_key && !has_properties && !is_first_on_line(content_, node.offset))
    return problems_.add(kNestedOnLine, node.offset);  // : a: b
  // What follows an omitted value belongs to the next node.
  const bool is_scalar = node.kind == YamlNode::Kind::plain || node.kind == YamlNode::Kind::quoted;
  const bool is_omitted = node.kind == YamlNode::Kind::null || (is_scalar && node.text.empty());
  if (is_omitted && !has_properties) return;
  for (std::size_t at = node.offset; at < content_.size();) {
    // The dashes of a list need no indentation, and most parsers allow the same for the | of a block text.
    const bool needs_indentation =
        !std::string_view("#|>").contains(content_[at]) && !(node.kind == YamlNode::Kind::list && content_[at] == '-');
    if (needs_indentation && is_first_on_line(content_, at) && column_of(content_, at) <= around.column)
      return problems_.add(kNotIndented, at);
    if (is_omitted) return;
    const std::size_t next = skip_line_of_properties(content_, at);
    if (std::exchange(at, next) == next) return;
  }
}

}  // namespace cc::lint
