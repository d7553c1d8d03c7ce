// YAML for a tool whose parser is known, such as Kubernetes or Ansible: differences between other parsers do not
// matter.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "documents/lint/problem.h"

namespace cc::lint {

// Recognises the tool by keys of the document.
class FileKindDetector {
 public:
  // `depth`: 1 for top-level keys, 2 for keys of their values or of list items, …
  void on_key(std::string_view key, std::size_t depth, bool is_in_list) noexcept;

  // Whether the tool uses files with several documents.
  bool supports_multiple_documents() const noexcept;

  // Whether the parser reads y as true, as that of Kubernetes and Helm does.
  bool parses_y_n_as_boolean() const noexcept;

  // Removes problems that do not affect the tool's own parser.
  void remove_irrelevant_problems(std::vector<Problem>& problems, std::size_t parser_count) const;

 private:
  std::uint32_t seen_keyword_mask_ = 0;  // a bit for each word
};

}  // namespace cc::lint
