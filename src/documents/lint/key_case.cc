// Keys of one mapping that differ only in case. Many Go programs read them as one key.
#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/text/lower_case.h"
#include "base/text/unicode.h"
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
const Rule kJsonCase{"json-case", errors::LintKeyCase{}, errors::FixKeepOne{}, {{"go-json", errors::AsSameField{}}}};

std::string fold_key_case(std::string_view key) {
  if (std::ranges::any_of(key, [](char c) { return static_cast<unsigned char>(c) >= 0x80; }))
    return to_unicode_lower(key);
  return to_ascii_lower(key);
}

// A key that is merged into several mappings has one offset.
void find_case_conflicts(const DocumentNode& node, std::set<std::size_t>& offsets) {
  std::vector<std::pair<std::string, std::size_t>> keys;
  for (const auto& [key, value] : node.children) {
    if (key != nullptr && key->kind == NodeKind::string) keys.emplace_back(fold_key_case(key->text), key->offset);
  }
  std::ranges::sort(keys);
  for (std::size_t i = 1; i < keys.size(); ++i) {
    if (keys[i].first == keys[i - 1].first) offsets.insert(keys[i].second);
  }
  for (const ChildNode& child : node.written_children) {
    if (!child.value->written_children.empty()) find_case_conflicts(*child.value, offsets);
  }
}

}  // namespace

void lint_key_case(const Document& document, ProblemCollector& problems) {
  const bool is_json = document.format == ConfigFormat::json;
  const Rule& rule = is_json ? kJsonCase : document.format == ConfigFormat::toml ? kTomlCase : kYamlCase;
  if (!problems.has_matching_quirk(rule) || (!is_json && !problems.has_explicit_parsers())) return;
  std::set<std::size_t> offsets;
  for (const DocumentNode* root : document.roots)
    find_case_conflicts(*root, offsets);
  for (const std::size_t offset : offsets)
    problems.add(rule, offset);
}

}  // namespace cc::lint
