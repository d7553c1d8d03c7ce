// Tags in YAML, such as !!int, for lint_yaml().
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "documents/formats/yaml_visitor.h"
#include "documents/lint/rule.h"

namespace cc::lint {

class YamlTagLint {
 public:
  explicit YamlTagLint(Problems& problems);

  void document(std::size_t offset);
  void node(const YamlNode& node);  // requires: it has a tag
  void finish();                    // must be called after the last node

 private:
  std::string_view tag_source(std::size_t at) const;
  bool has_wrong_name(const YamlNode& node);
  void value(const YamlNode& node, std::string_view name);

  Problems& problems_;
  std::string_view content_;
  bool is_named_;
  bool has_directive_ = false;            // of the current document
  std::size_t tags_ = 0, first_tag_ = 0;  // number of tags with a value
  std::vector<std::size_t> empty_tags_;
};

}  // namespace cc::lint
