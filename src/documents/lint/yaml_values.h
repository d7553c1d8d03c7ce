// Plain keys and values in YAML that parsers read differently, or not as a text: 0644, no, 12:30. For lint_yaml().
#pragma once

#include <cstddef>
#include <initializer_list>
#include <optional>
#include <string_view>
#include <vector>

#include "documents/formats/yaml_visitor.h"
#include "documents/lint/rule.h"

namespace cc::lint {

class YamlValueLint {
 public:
  explicit YamlValueLint(Problems& problems);

  // `key_offset`: the position of its key, or of itself. requires: may_differ(node.text)
  void check(const YamlNode& node, std::size_t at, std::size_t key_offset);
  // 1.10 may be a version or a number, depending on its key. 1.0 and 0.50 are the same as both.
  bool looks_like_version(std::string_view text, std::size_t key_offset) const;
  // Puts the text in quotation marks. Nothing unless the document contains it literally.
  std::optional<Replacement> quotes(std::string_view text, std::size_t at) const;

 private:
  bool key_says(std::size_t key_offset, std::initializer_list<std::string_view> words) const;
  bool is_date_meant(const std::vector<Reading>& readings, std::size_t key_offset) const;
  void changed(const YamlNode& node, std::size_t at, std::vector<Reading> readings);

  Problems& problems_;
  std::string_view content_;
  bool is_named_;
};

}  // namespace cc::lint
