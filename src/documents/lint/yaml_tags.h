// Tags in YAML, such as !!int, for lint_yaml().
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "documents/formats/document.h"
#include "documents/lint/rule.h"

namespace cc::lint {

class YamlTagLinter {
 public:
  explicit YamlTagLinter(ProblemCollector& problems) : problems_(problems) {}

  void on_node(const DocumentNode& node, bool is_key);  // requires: it has a tag
  void finish();                                        // must be called after the last node

 private:
  void check_value(const DocumentNode& node, std::string_view tag_name);

  ProblemCollector& problems_;
  std::size_t tag_count_ = 0, first_tag_offset_ = 0;  // number of tags with a value
  std::vector<std::size_t> empty_tag_offsets_;
};

}  // namespace cc::lint
