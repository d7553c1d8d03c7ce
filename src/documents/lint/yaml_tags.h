// Tags in YAML, such as !!int, for lint_yaml().
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "documents/formats/yaml_visitor.h"
#include "documents/lint/rule.h"

namespace cc::lint {

class YamlTagLinter {
 public:
  explicit YamlTagLinter(ProblemCollector& problems);

  void on_document(std::size_t offset);
  void on_node(const YamlNode& node);  // requires: it has a tag
  void finish();                       // must be called after the last node

 private:
  std::string_view tag_text_at(std::size_t pos) const;
  bool report_if_invalid_name(const YamlNode& node);
  void check_value(const YamlNode& node, std::string_view tag_name);

  ProblemCollector& problems_;
  std::string_view content_;
  bool has_explicit_parsers_;
  bool has_directive_ = false;                        // of the current document
  std::size_t tag_count_ = 0, first_tag_offset_ = 0;  // number of tags with a value
  std::vector<std::size_t> empty_tag_offsets_;
};

}  // namespace cc::lint
