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

bool is_first_on_line(std::string_view content, std::size_t pos) {
  const std::size_t before = content.substr(0, pos).find_last_not_of(' ');
  return before == std::string_view::npos || content[before] == '\n' || content[before] == '\r';
}

// If the line has only anchors, tags and a comment from `pos` on: the first character of the next line that is not
// blank. Otherwise `pos`.
std::size_t skip_anchor_and_tag_line(std::string_view content, std::size_t pos) {
  std::size_t next = pos;
  while (next < content.size() && (content[next] == '&' || content[next] == '!'))
    next = content.find_first_not_of(" \t", content.find_first_of(" \t\r\n", next));
  if (next < content.size() && !std::string_view("#\r\n").contains(content[next])) return pos;
  return std::min(content.find_first_not_of(" \t\r\n", find_next_line(content, next)), content.size());
}

// The first key or dash of the block collection at `pos`.
std::size_t first_entry(std::string_view content, std::size_t pos) {
  for (std::size_t next = 0; (next = skip_anchor_and_tag_line(content, pos)) != pos;)
    pos = next;
  return pos;
}

}  // namespace

void YamlStructureLinter::on_node(const YamlNode& node, bool has_anchor_or_tag) {
  if (node.offset != current_offset_) previous_offset_ = std::exchange(current_offset_, node.offset);
  const bool is_map = node.kind == YamlNode::Kind::map;
  if (!open_collections_.empty() && !open_collections_.back().is_flow) {
    node.is_key ? check_block_key(node, has_anchor_or_tag) : check_block_value(node, has_anchor_or_tag);
  } else if (!open_collections_.empty() && open_collections_.back().is_map && is_map && !node.is_key &&
             !content_.substr(skip_anchor_and_tag(content_, node.offset)).starts_with('{')) {
    problems_.add(kNestedOnLine, node.offset);  // {a: : b}
  }
  if (!is_map && node.kind != YamlNode::Kind::list) return;
  const std::size_t column = node.is_in_flow ? 0 : column_at(content_, first_entry(content_, node.offset));
  open_collections_.push_back({.is_map = is_map, .is_flow = node.is_in_flow, .column = column});
}

void YamlStructureLinter::check_block_key(const YamlNode& node, bool has_anchor_or_tag) {
  OpenCollection& map = open_collections_.back();
  map.has_omitted_key = node.kind == YamlNode::Kind::null && content_.substr(node.offset).starts_with(':') &&
                        !content_.substr(previous_offset_, node.offset - previous_offset_).contains('?');
  if (has_anchor_or_tag && is_first_on_line(content_, node.offset) && column_at(content_, node.offset) <= map.column &&
      skip_anchor_and_tag_line(content_, node.offset) != node.offset)
    problems_.add(kNotIndented, node.offset);
}

void YamlStructureLinter::check_block_value(const YamlNode& node, bool has_anchor_or_tag) {
  const OpenCollection& parent = open_collections_.back();
  const bool is_block = !node.is_in_flow && (node.kind == YamlNode::Kind::list || node.kind == YamlNode::Kind::map);
  if (is_block && parent.has_omitted_key && !has_anchor_or_tag && !is_first_on_line(content_, node.offset))
    return problems_.add(kNestedOnLine, node.offset);  // : a: b
  // What follows an omitted value belongs to the next node.
  const bool is_scalar = node.kind == YamlNode::Kind::plain || node.kind == YamlNode::Kind::quoted;
  const bool is_omitted = node.kind == YamlNode::Kind::null || (is_scalar && node.text.empty());
  if (is_omitted && !has_anchor_or_tag) return;
  for (std::size_t pos = node.offset; pos < content_.size();) {
    // The dashes of a list need no indentation, and most parsers allow the same for the | of a block text.
    const bool needs_indentation = !std::string_view("#|>").contains(content_[pos]) &&
                                   !(node.kind == YamlNode::Kind::list && content_[pos] == '-');
    if (needs_indentation && is_first_on_line(content_, pos) && column_at(content_, pos) <= parent.column)
      return problems_.add(kNotIndented, pos);
    if (is_omitted) return;
    const std::size_t next = skip_anchor_and_tag_line(content_, pos);
    if (std::exchange(pos, next) == next) return;
  }
}

}  // namespace cc::lint
