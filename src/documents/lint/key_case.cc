// Keys of one mapping that differ only in case. Many Go programs read them as one key. For JSON: json.cc.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <unordered_set>
#include <utility>
#include <vector>

#include "base/text/unicode.h"
#include "documents/keys/document_tree.h"
#include "documents/lint/format_rules.h"

namespace cc::lint {
namespace {

// go-yaml itself distinguishes them, but viper stores all keys in lower case. Apollo's client agollo uses viper.
const Rule kYamlCase{
    "yaml-case", errors::LintKeyCase{}, errors::FixKeepOne{}, {{"go-yaml", errors::AsSameKeyInViper{}}}};
const Rule kTomlCase{"toml-case",
                     errors::LintKeyCase{},
                     errors::FixKeepOne{},
                     {{"go-toml", errors::AsSameField{}}, {"go-toml-burntsushi", errors::AsSameFieldAtRandom{}}}};

constexpr std::size_t kMaxCaseProblems = 100;  // each position in TOML takes a pass over the text

class KeyCaseFinder {
 public:
  void visit(const TreeNode& node) {
    if (node.children.empty() || !visited_.insert(&node).second) return;  // an alias is the same node again
    std::vector<std::pair<std::string, std::uint64_t>> keys;              // in lower case, with their positions
    for (const auto& [key, value] : node.children) {
      // Numbers, true and null are no texts. The tree has them in one form, so `NO` beside `no` is not found.
      if (key != nullptr && key->kind == TreeNodeKind::string)
        keys.emplace_back(to_unicode_lower(key->text), key->source_position);
      visit(*value);
    }
    std::ranges::sort(keys);
    for (std::size_t i = 1; i < keys.size(); ++i) {
      if (keys[i].first == keys[i - 1].first) positions_.push_back(keys[i].second);
    }
  }

  // Positions as in TreeNode, in the order of the text. A key that is merged into several mappings has one.
  std::vector<std::uint64_t> take() {
    std::ranges::sort(positions_);
    const auto repeated = std::ranges::unique(positions_);
    positions_.erase(repeated.begin(), repeated.end());
    return std::move(positions_);
  }

 private:
  std::unordered_set<const TreeNode*> visited_;
  std::vector<std::uint64_t> positions_;
};

}  // namespace

void lint_key_case(ConfigFormat format, ProblemCollector& problems) {
  const Rule& rule = format == ConfigFormat::toml ? kTomlCase : kYamlCase;
  if (std::ranges::none_of(problems.parsers(), &ParserSpec::is_user_specified) || !problems.has_matching_quirk(rule))
    return;
  const DocumentTree tree = parse_document_tree(format, problems.content());
  KeyCaseFinder finder;
  for (const TreeNodePtr& document : tree.documents)
    finder.visit(*document);
  std::vector<std::uint64_t> positions = finder.take();
  if (positions.size() > kMaxCaseProblems) positions.resize(kMaxCaseProblems);
  for (const std::uint64_t position : positions)
    problems.add(rule, source_position_to_offset(format, problems.content(), position));
}

}  // namespace cc::lint
