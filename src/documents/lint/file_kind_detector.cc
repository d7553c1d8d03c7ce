#include "documents/lint/file_kind_detector.h"

#include <algorithm>
#include <array>

namespace cc::lint {
namespace {

struct MarkerKey {
  std::string_view text;
  std::size_t level;
  bool is_in_list = false;  // the document is a list
};

struct Tool {
  MarkerKey first, second;
  std::string_view parser;    // title of the parser
  bool is_go_yaml_2 = false;  // a fork of go-yaml 2
};

constexpr std::array kTools = {
    // Kubernetes and Helm: NO is false, and an error where a string is expected; << replaces keys above it.
    Tool{{"apiVersion", 1}, {"kind", 1}, "go-yaml", true},
    Tool{{"apiVersion", 1}, {"name", 1}, "go-yaml", true},
    Tool{{"services", 1}, {"image", 3}, "go-yaml"},          // Docker Compose
    Tool{{"services", 1}, {"build", 3}, "go-yaml"},          // also Docker Compose
    Tool{{"on", 1}, {"jobs", 1}, "go-yaml"},                 // GitHub workflows, where `on` and `no` are strings, too
    Tool{{"hosts", 2, true}, {"hosts", 2, true}, "PyYAML"},  // Ansible plays and tasks
    Tool{{"name", 2, true}, {"become", 2, true}, "PyYAML"},
    Tool{{"name", 2, true}, {"notify", 2, true}, "PyYAML"},
    Tool{{"name", 2, true}, {"register", 2, true}, "PyYAML"},
    Tool{{"name", 2, true}, {"tags", 2, true}, "PyYAML"},
    Tool{{"name", 2, true}, {"when", 2, true}, "PyYAML"},
};
static_assert(2 * kTools.size() <= 32);  // bits of seen_keyword_mask_

// The first tool of which both markers were seen, or null.
const Tool* find_tool(std::uint32_t seen) {
  for (std::size_t i = 0; i < kTools.size(); ++i) {
    if ((seen >> (2 * i) & 3) == 3) return &kTools[i];
  }
  return nullptr;
}

}  // namespace

void FileKindDetector::on_key(std::string_view key, std::size_t depth, bool is_in_list) noexcept {
  // Most keys have no marker's first letter and length.
  static constexpr auto kSizesByLetter = [] {
    std::array<std::uint16_t, 256> sizes{};
    for (const Tool& tool : kTools)
      for (const std::string_view text : {tool.first.text, tool.second.text})
        sizes[static_cast<unsigned char>(text[0])] |= static_cast<std::uint16_t>(1 << text.size());
    return sizes;
  }();
  if (key.empty() || key.size() > 15 || (kSizesByLetter[static_cast<unsigned char>(key[0])] >> key.size() & 1) == 0)
    return;
  const auto matches = [&](const MarkerKey& word) {
    return word.level == depth && word.is_in_list == is_in_list && word.text == key;
  };
  for (std::size_t i = 0; i < kTools.size(); ++i) {
    if (matches(kTools[i].first)) seen_keyword_mask_ |= std::uint32_t{1} << (2 * i);
    if (matches(kTools[i].second)) seen_keyword_mask_ |= std::uint32_t{2} << (2 * i);
  }
}

bool FileKindDetector::supports_multiple_documents() const noexcept {
  return find_tool(seen_keyword_mask_) != nullptr;
}

bool FileKindDetector::parses_y_n_as_boolean() const noexcept {
  const Tool* const tool = find_tool(seen_keyword_mask_);
  return tool != nullptr && tool->is_go_yaml_2;
}

void FileKindDetector::remove_irrelevant_problems(std::vector<Problem>& problems, std::size_t parser_count) const {
  const Tool* const tool = find_tool(seen_keyword_mask_);
  if (tool == nullptr) return;
  std::erase_if(problems, [&](const Problem& problem) {
    if (problem.severity == Severity::error || problem.interpretations.empty() ||
        (tool->is_go_yaml_2 && (problem.code == "yaml-yes-no" || problem.code == "yaml-merge-key")))
      return false;
    std::size_t count = 0;
    const ParserInterpretation* tool_interpretation = nullptr;
    for (const ParserInterpretation& interpretation : problem.interpretations) {
      count += interpretation.parser_names.size();
      if (std::ranges::find(interpretation.parser_names, tool->parser) != interpretation.parser_names.end())
        tool_interpretation = &interpretation;
    }
    // When the interpretations of all parsers are listed, the tool's own is the intended one.
    return tool_interpretation == nullptr || (count == parser_count && tool_interpretation->value != kParsedAsInvalid);
  });
}

}  // namespace cc::lint
