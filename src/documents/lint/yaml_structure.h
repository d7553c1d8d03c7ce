// Structures that YAML forbids and nearly all parsers reject, but yaml-cpp accepts, for lint_yaml(). They are errors of
// lint and not of validate_syntax(), so that configs that were published with them stay readable.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "documents/formats/yaml_visitor.h"
#include "documents/lint/rule.h"

namespace cc::lint {

class YamlStructureLinter {
 public:
  explicit YamlStructureLinter(ProblemCollector& problems) : problems_(problems), content_(problems.content()) {}

  void on_node(const YamlNode& node, bool has_anchor_or_tag);
  void on_collection_end() { open_collections_.pop_back(); }

 private:
  struct OpenCollection {
    bool is_map, is_flow;
    std::size_t column;            // of its keys or dashes; 0 between brackets
    bool has_omitted_key = false;  // the current line begins with ":", and no "?" belongs to it
  };

  void check_block_key(const YamlNode& node, bool has_anchor_or_tag);
  void check_block_value(const YamlNode& node, bool has_anchor_or_tag);

  ProblemCollector& problems_;
  std::string_view content_;
  std::vector<OpenCollection> open_collections_;
  std::size_t previous_offset_ = 0;  // offset of the last node before the current offset
  std::size_t current_offset_ = 0;
};

}  // namespace cc::lint
