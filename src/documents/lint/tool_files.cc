#include "documents/lint/tool_files.h"

#include <algorithm>
#include <array>

namespace cc::lint {
namespace {

struct Word {
  std::string_view text;
  std::size_t level;
  bool is_in_list = false;  // the document is a list
};

struct Tool {
  Word first, second;
  std::string_view reader;    // title of the parser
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
static_assert(2 * kTools.size() <= 32);  // bits of seen_

constexpr std::uint32_t bits_of(std::size_t tool) {
  return std::uint32_t{3} << (2 * tool);
}

bool is_for(std::size_t tool, std::uint32_t seen) {
  return (seen & bits_of(tool)) == bits_of(tool);
}

}  // namespace

void KnownTool::key(std::string_view text, std::size_t level, bool is_in_list) noexcept {
  const auto is = [&](const Word& word) {
    return word.level == level && word.is_in_list == is_in_list && word.text == text;
  };
  for (std::size_t i = 0; i < kTools.size(); ++i) {
    if (is(kTools[i].first)) seen_ |= std::uint32_t{1} << (2 * i);
    if (is(kTools[i].second)) seen_ |= std::uint32_t{2} << (2 * i);
  }
}

bool KnownTool::takes_documents() const noexcept {
  for (std::size_t i = 0; i < kTools.size(); ++i) {
    if (is_for(i, seen_)) return true;
  }
  return false;
}

bool KnownTool::reads_letters() const noexcept {
  for (std::size_t i = 0; i < kTools.size(); ++i) {
    if (kTools[i].is_go_yaml_2 && is_for(i, seen_)) return true;
  }
  return false;
}

void KnownTool::remove_what_it_reads(std::vector<Problem>& problems, std::size_t all_readers) const {
  for (std::size_t i = 0; i < kTools.size(); ++i) {
    if (!is_for(i, seen_)) continue;
    std::erase_if(problems, [&](const Problem& problem) {
      if (problem.severity == Severity::error || problem.readings.empty() ||
          (kTools[i].is_go_yaml_2 && (problem.code == "yaml-yes-no" || problem.code == "yaml-merge-key")))
        return false;
      std::size_t count = 0;
      const Reading* own = nullptr;
      for (const Reading& reading : problem.readings) {
        count += reading.readers.size();
        if (std::ranges::find(reading.readers, kTools[i].reader) != reading.readers.end()) own = &reading;
      }
      // When the readings of all parsers are listed, the tool's own is the intended one.
      return own == nullptr || (count == all_readers && own->reads != kReadsRefused);
    });
    return;
  }
}

}  // namespace cc::lint
